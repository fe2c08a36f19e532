/** The help: what each key does, why some are off now, and what the marks mean. */

import { Box } from 'ink';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { problemLine } from '../../model/problem.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Page } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { width } from '../text.ts';
import { allSections, cardSections, type KeyHelp, MEANINGS } from './help-words.ts';

/** Nothing while the configuration is sound. */
const ConfigProblems = () => {
  const config = useSelector((state) => state.config);
  if (config?.kind !== 'bad') return null;
  return (
    <Stack marginBottom={1}>
      <Label tone="strong">The new configuration is not used</Label>
      {[...config.problems.entries()].map(([place, problem]) => (
        <Stack key={place} paddingLeft={2}>
          <Paragraph>{problemLine(problem)}</Paragraph>
          <Paragraph tone="faint" paddingLeft={2}>{`remedy: ${sanitiseLine(problem.remedy)}`}</Paragraph>
        </Stack>
      ))}
    </Stack>
  );
};

const KEY_COLUMNS = 6;
const GAPS = 2;

/** Sections of keys in as many columns as fit, read downwards. Keys that are off now are faint. */
const KeyCard = () => {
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

/** A narrower terminal shows only the first key of a command. */
const ALL_KEYS_FROM_COLUMNS = 60;
const KEYS_COLUMNS = 17;

const ExplainedKey = ({ labels, sentences, isOn, isWide }: KeyHelp & { readonly isWide: boolean }) => (
  <Box paddingLeft={2}>
    <Cell width={isWide ? KEYS_COLUMNS : 10} tone={isOn ? 'key' : 'faint'}>
      {isWide ? labels.join(' ') : labels[0]}
    </Cell>
    <Paragraph tone={isOn ? 'plain' : 'faint'}>{sentences}</Paragraph>
  </Box>
);

/** A sentence for each key and mark. */
const FullHelp = () => {
  const sections = allSections(useAppState(), useTheme().ascii).filter(({ keys }) => keys.length > 0);
  const isWide = useViewport().columns >= ALL_KEYS_FROM_COLUMNS;
  return (
    <Stack gap={1}>
      {sections.map(({ title, keys }) => (
        <Stack key={title}>
          <Label tone="strong">{title}</Label>
          {keys.map((key) => (
            <ExplainedKey key={key.id} {...key} isWide={isWide} />
          ))}
        </Stack>
      ))}
      <Stack>
        <Label tone="strong">Marks</Label>
        {MEANINGS.map(([verdict, meaning]) => (
          <Box key={verdict} paddingLeft={2}>
            <Status verdict={verdict} width={isWide ? KEYS_COLUMNS : 12} />
            <Paragraph>{meaning}</Paragraph>
          </Box>
        ))}
      </Stack>
    </Stack>
  );
};

export const HelpView = () => {
  const isInFull = useSelector(({ ui }) => ui.helpInFull);
  const title = (
    <>
      <Cell tone="column" marginRight={2}>
        HELP
      </Cell>
      {!isInFull && <KeyHint command="help-in-full">explains keys</KeyHint>}
    </>
  );
  return (
    <Page title={title}>
      <ConfigProblems />
      {isInFull ? <FullHelp /> : <KeyCard />}
    </Page>
  );
};
