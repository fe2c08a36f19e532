/** The palette: the typed text, and the matching entries, best first, with the key that does the same. */
import { Box } from 'ink';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { type PaletteHit, paletteHits, paletteIndex } from '../../state/keys/palette.ts';
import { Rule, Stack } from '../parts/boxes.tsx';
import { ListRow } from '../parts/list.tsx';
import { Cell, Highlight, Label, TextInput } from '../parts/text.tsx';

/** A longer list is not needed: another letter narrows it, and the view behind the palette stays visible. */
const LISTED_MAX = 12;
const HEIGHT_SHARE = 0.6;

/** Joins neighbouring positions: 1, 2, 5 become [1, 3) and [5, 6). */
const rangesOf = (positions: readonly number[]): readonly (readonly [number, number])[] => {
  const ranges: [number, number][] = [];
  for (const position of [...new Set(positions)].toSorted((one, other) => one - other)) {
    const last = ranges.at(-1);
    if (last?.[1] === position) last[1] += 1;
    else ranges.push([position, position + 1]);
  }
  return ranges;
};

type HitProps = { readonly hit: PaletteHit; readonly isSelected: boolean };

const Hit = ({ hit: { item, positions }, isSelected }: HitProps) => {
  const { ascii, styles } = useTheme();
  const available = item.available();
  const isEnabled = available === true;
  const matchTone = isEnabled ? 'key' : 'strong';
  return (
    <ListRow isSelected={isSelected}>
      <Box flexGrow={1} flexBasis={0} marginRight={1}>
        <Label tone={isEnabled ? 'plain' : 'faint'}>
          <Highlight
            ranges={rangesOf(positions)}
            tone={isSelected ? 'cursor-match' : matchTone}
            hasBrackets={styles.strong.bold !== true}
          >
            {item.text}
          </Highlight>
          {!isEnabled && `  off: ${available}`}
        </Label>
      </Box>
      {item.kind !== '' && (
        <Cell tone="faint" marginRight={1}>
          {item.kind}
        </Cell>
      )}
      {item.chord !== undefined && (
        <Cell tone={isEnabled ? 'key' : 'faint'} marginRight={1}>
          {chordLabel(item.chord, ascii)}
        </Cell>
      )}
    </ListRow>
  );
};

export const Palette = ({ typed }: { readonly typed: string }) => {
  const state = useAppState();
  // The rows do not depend on the number of matches, so that nothing moves while the operator types.
  const rows = Math.min(LISTED_MAX, Math.floor(useViewport().rows * HEIGHT_SHARE));
  const hits = paletteHits(state);
  const index = paletteIndex(state);
  const top = Math.max(0, Math.min(index - Math.floor(rows / 2), hits.length - rows));
  return (
    <Stack height={1 + rows}>
      <Rule
        right={<Label tone="faint">{hits.length === 0 ? 'none' : `${index + 1} of ${hits.length}`}</Label>}
      >
        <Cell tone="key" marginRight={1}>
          :
        </Cell>
        <TextInput>{typed}</TextInput>
      </Rule>
      {hits.length === 0 && (
        <Cell tone="faint" marginLeft={1}>
          No match.
        </Cell>
      )}
      {hits.slice(top, top + rows).map((hit) => (
        <Hit key={hit.item.id} hit={hit} isSelected={hit === hits[index]} />
      ))}
    </Stack>
  );
};
