/** The first screen of the help: every key that works here, with two words each. */
import { Box } from 'ink';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { Status } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { cardSections, type KeyHelp, MEANINGS } from './help-words.ts';

const KEY_COLUMNS = 6;
const GAPS = 2;

/** Sections of keys in as many columns as fit, read downwards. Keys that are off now are faint. */
export const KeyCard = () => {
  const theme = useTheme();
  const { columns } = useViewport();
  const sections = cardSections(useAppState(), theme.ascii);
  // A screen reader hears no colour.
  const words = ({ title, isOn }: KeyHelp): string =>
    isOn || theme.glyph('ok') !== '' ? title : `${title}, off`;
  const each =
    KEY_COLUMNS + GAPS + Math.max(0, ...sections.flatMap(({ keys }) => keys.map(words).map(width)));
  const across = Math.max(1, Math.floor((columns - 1) / each));
  return (
    <>
      {sections.map(({ title, keys }) => (
        <Stack key={title}>
          <Label tone="strong">{title}</Label>
          <Stack flexWrap="wrap" height={Math.ceil(keys.length / across)}>
            {keys.map((key) => (
              <Row key={key.id} width={each} gap={1}>
                <Cell width={KEY_COLUMNS} align="right" tone={key.isOn ? 'key' : 'faint'}>
                  {key.labels[0]}
                </Cell>
                <Label tone={key.isOn ? 'plain' : 'faint'}>{words(key)}</Label>
              </Row>
            ))}
          </Stack>
        </Stack>
      ))}
      <Box flexWrap="wrap" columnGap={2} paddingLeft={1}>
        {MEANINGS.map(([verdict]) => (
          <Status key={verdict} verdict={verdict} />
        ))}
      </Box>
    </>
  );
};
