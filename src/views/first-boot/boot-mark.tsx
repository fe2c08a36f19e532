/** The mark of a step of a boot. */
import { memo } from 'react';
import type { BootState } from '../../diagnose/first-boot/model.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { Label } from '../parts/text.tsx';
import { bootTone, bootVerdict } from './boot-words.ts';

/** The glyph of its verdict, or a dot while its turn has not come. */
export const BootMark = memo(({ state }: { readonly state: BootState }) => {
  const { glyph, symbols } = useTheme();
  const verdict = bootVerdict(state);
  return <Label tone={bootTone(state)}>{verdict === undefined ? symbols.dot : glyph(verdict)}</Label>;
});
