/** Lists the instances of a service or of a node, one on each line. */

import { reasonText } from '../../diagnose/reasons/text.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { useIsPreview } from '../parts/page.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';

/** If there are more instances than this, healthy ones are only counted. */
const ALL_SHOWN = 12;
/** From this width on, an instance with a reason has space for its latency, too. */
const LATENCY_FROM_COLUMNS = 60;

type Props = { readonly instances: readonly InstanceState[]; readonly namedBy: 'node' | 'service' };

/** A preview has no latencies: they change with every poll, and a calm screen is still. */
export const InstanceList = ({ instances, namedBy }: Props) => {
  const { none } = useTheme().symbols;
  const isPreview = useIsPreview();
  const isWide = useViewport().columns >= LATENCY_FROM_COLUMNS;
  const notable =
    instances.length > ALL_SHOWN ? instances.filter(({ verdict }) => verdict !== 'ok') : instances;
  const listed = notable.slice(0, ALL_SHOWN);
  const nameColumns = Math.max(6, ...listed.map((instance) => width(instance[namedBy])));
  return (
    <Stack paddingLeft={1}>
      {listed.map(({ id, verdict, latencyMs, raft, reason, [namedBy]: name }) => (
        <Row key={id}>
          <Glyph verdict={verdict} />
          <Cell width={nameColumns} marginLeft={1} marginRight={2}>
            {name}
          </Cell>
          <Cell width={9} tone={verdict}>
            {verdict}
          </Cell>
          {!isPreview && (isWide || reason === undefined) && (
            <Cell width={7} marginRight={2} tone="faint" align="right">
              {latencyMs === undefined ? none : formatLatency(latencyMs)}
            </Cell>
          )}
          <Label>{[raft, reasonText(reason)].filter(Boolean).join(', ')}</Label>
        </Row>
      ))}
      {listed.length < notable.length && (
        <Cell tone="faint" marginLeft={2}>
          {notable.length - listed.length} more like these
        </Cell>
      )}
      {notable.length < instances.length && (
        <Row gap={1}>
          <Glyph verdict="ok" />
          <Label tone="faint">{instances.length - notable.length} ok</Label>
        </Row>
      )}
    </Stack>
  );
};
