/** The rule below the header: the views with the current one marked, and what narrows the list. */
import { Box } from 'ink';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { Rule } from '../parts/boxes.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { listNote, tabsOf } from './tab-words.ts';

export const Tabs = () => {
  const state = useAppState();
  const theme = useTheme();
  const tabs = tabsOf(state, useViewport().columns, theme);
  const note = listNote(state, theme);
  return (
    <Rule right={note !== '' && <Label tone="flag">{note}</Label>}>
      {tabs.length > 0 && (
        <Box columnGap={2}>
          {tabs.map(({ label, isOpen }) => (
            <Cell key={label} tone={isOpen ? 'key' : 'faint'}>
              {label}
            </Cell>
          ))}
        </Box>
      )}
    </Rule>
  );
};
