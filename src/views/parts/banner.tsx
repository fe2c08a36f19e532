/** Names the environment, so that nobody takes production for a test. */
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { clip } from '../text.ts';
import { Label } from './text.tsx';

const MIN_COLUMNS = 6;

/** Text on a coloured background, or in brackets where none can be drawn. Nothing unless it is configured. */
export const Banner = ({ maxWidth }: { readonly maxWidth: number }) => {
  const banner = useSelector(({ mode }) => mode.banner);
  const { hasGrounds, ascii } = useTheme();
  if (banner === undefined) return null;
  const text = clip(banner.text, Math.max(MIN_COLUMNS, maxWidth) - 2);
  return <Label tone={`banner-${banner.color}`}>{hasGrounds && !ascii ? ` ${text} ` : `[${text}]`}</Label>;
};
