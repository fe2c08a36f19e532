/** Names a key where it helps. */
import { memo } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import type { Command } from '../../state/keys/bindings.ts';
import { Label, Span } from './text.tsx';

type Props = { readonly command: Command; readonly tone?: Tone; readonly children: string };

/** "r restarts it": the key of a command, and what it does. Nothing if the configuration has left no way to it. */
export const KeyHint = memo(({ command, tone = 'faint', children }: Props) => {
  const key = useKeyLabel(command);
  if (key === undefined) return null;
  return (
    <Label>
      <Span tone="key" gap={children === '' ? 0 : 1} text={key} />
      <Span tone={tone} text={children} />
    </Label>
  );
});
