/** Builds the discovery output of a node by hand. A unit is a running, enabled service in /etc unless its properties differ. */

import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { parseSockets, parseUnits } from '../../../src/discovery/node-queries.ts';

export type UnitProperties = Readonly<Record<string, string | number>>;

export const unitsText = (units: Readonly<Record<string, UnitProperties>>): string =>
  [
    'plasmatop:units',
    ...Object.entries(units).flatMap(([name, overrides]) => [
      ...Object.entries({
        Id: `${name}.service`,
        LoadState: 'loaded',
        ActiveState: 'active',
        Type: 'simple',
        UnitFileState: 'enabled',
        FragmentPath: `/etc/systemd/system/${name}.service`,
        ...overrides,
      }).map(([key, value]) => `${key}=${value}`),
      '',
    ]),
    'plasmatop:end',
  ].join('\n');

export const listenerLines = (unit: string, ...ports: readonly number[]): readonly string[] =>
  ports.map((port) => `tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* cgroup:/system.slice/${unit}.service`);

/** The node with this number: its units, its listeners, and the connections that it has closed, and those still open. */
export const syntheticNode = (
  number: number,
  units: Readonly<Record<string, UnitProperties>>,
  listeners: readonly string[] = [],
  closed: readonly string[] = [],
  open: readonly string[] = [],
): NodeFindings => ({
  node: `node0${number}`,
  address: `10.0.0.${number}`,
  units: parseUnits(unitsText(units)) ?? [],
  sockets: parseSockets(
    [
      ...['plasmatop:addresses', `2: eth0 inet 10.0.0.${number}/24`, 'plasmatop:open', 'plasmatop:listeners'],
      ...listeners,
      ...['plasmatop:connections', ...open, 'plasmatop:closed', ...closed, 'plasmatop:end'],
    ].join('\n'),
  ),
});
