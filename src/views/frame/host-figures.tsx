/** Shows the uptime and the resource usage of a single host in the header's first row. */

import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { formatAge } from '../../model/text/durations.ts';
import { hostFigures } from '../../state/figures.ts';
import { nodeUptimeMs } from '../../state/node-meters.ts';
import { UsageBar } from '../nodes/node-cells.tsx';
import { Row } from '../parts/boxes.tsx';
import { Cell } from '../parts/text.tsx';

const NARROW_TERMINAL_COLUMNS = 80;
const BAR_MAX_COLUMNS = 20;
/** Fits "100 %". */
const PERCENT_COLUMNS = 5;

export const HostFigures = () => {
  const state = useAppState();
  const node = state.inventory.nodes[0]?.name ?? '';
  const upMs = nodeUptimeMs(state, node);
  const { cpu, memory: mem, disk } = hostFigures(state, node);
  // Each of the three bars gets a fifth of the columns that a wide terminal adds.
  const extraColumns = Math.max(0, useViewport().columns - NARROW_TERMINAL_COLUMNS);
  const bar = Math.min(BAR_MAX_COLUMNS, Math.floor(extraColumns / 5));
  return [
    upMs !== undefined && <Cell key="up">{`up ${formatAge(upMs)}`}</Cell>,
    // Without a bar, the padding of the percentage is the gap. "100 %" has no padding, so it needs a gap.
    ...Object.entries({ cpu, mem, disk }).map(([name, percent]) => (
      <Row key={name} columnGap={Number(bar > 0 || percent === 100)}>
        <Cell tone="faint">{name}</Cell>
        <UsageBar percent={percent} bar={bar} width={bar + PERCENT_COLUMNS + Math.min(1, bar)} />
      </Row>
    )),
  ];
};
