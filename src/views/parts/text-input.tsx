/** Shows text that is being typed. The keys go to the store, not to this component. */
import { Box } from 'ink';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { Cell, Label } from './text.tsx';

/** The text and the caret. If space is short, the end of the text stays visible. */
export const TextInput = ({ tone, children }: { readonly tone?: Tone; readonly children: string }) => (
  <Box>
    <Label tone={tone} wrap="truncate-start">
      {children}
    </Label>
    <Cell tone="key">{useTheme().symbols.caret}</Cell>
  </Box>
);
