/** The live log of one step of a boot. */
import { Box } from 'ink';
import type { NodeBoot } from '../../diagnose/first-boot/model.ts';
import { useSelection } from '../../hooks/use-selection.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { LogLine } from '../../model/observation.ts';
import { bootLines } from '../../state/boot.ts';
import { journalOf, logOf, logSkewMs, logTime, logTone, skewText } from '../log-words.ts';
import { Cell, Label } from '../parts/text.tsx';

/** The last lines. The unit's own last line in its current run is always one: it says more than systemd's do. */
const lastLines = (lines: readonly LogLine[], rows: number): readonly LogLine[] => {
  const last = lines.slice(-rows);
  const own = lines.findLast(
    ({ from, invocation }) => from === 'unit' && invocation === lines.at(-1)?.invocation,
  );
  return own === undefined || last.includes(own) ? last : [own, ...last.slice(1)];
};

/** Follows the step under the cursor, or else the one that holds up the node. It fills its viewport. */
export const BootLog = ({ boot }: { readonly boot: NodeBoot }) => {
  const state = useAppState();
  const { selected } = useSelection();
  const { rows, compact } = useViewport();
  const entry = bootLines(state, boot).find(({ id }) => id === selected)?.entry ?? boot.at;
  if (entry === undefined || entry.unit.endsWith('.target')) return null;
  const all = logOf(state, boot.node, entry.unit);
  const lines = lastLines(all, rows);
  const journal = journalOf(state, boot.node);
  const skewMs = logSkewMs(state, boot.node);
  const skew = skewMs === 0 ? '' : `, ${compact ? '' : 'its clock is '}${skewText(skewMs)}`;
  return (
    <Box paddingLeft={1} columnGap={2}>
      {!compact && <Cell tone="faint">log</Cell>}
      <Box flexDirection="column" flexGrow={1} flexBasis={0}>
        {lines.map((line) => (
          <Label key={all.indexOf(line)}>
            <Label tone="faint">{`${logTime(state, line)}${skew}`}</Label>{' '}
            <Label tone={logTone(line)}>{line.text}</Label>
          </Label>
        ))}
        {lines.length === 0 &&
          (journal?.state === 'failed' ? (
            <Label tone="degraded">no log: {journal.detail}</Label>
          ) : (
            <Label tone="faint">no lines of {entry.name} yet</Label>
          ))}
      </Box>
    </Box>
  );
};
