/** Simulates what the kernel shows of a slow service: its throttled control group, and its callers' waiting sockets. */

import { serviceByName } from '../../model/topology/graph.ts';
import type { Shell } from './reply.ts';

const WAITING_CONNECTIONS = 6;

/** The output of `ss -t -e -i`. The callers of a slow service use its instance on their own node. */
export const waitingConnections = ({ world, node }: Shell): string =>
  world
    .faultsOn(node, 'slow')
    .flatMap(({ service, delayMs, callers = [] }) =>
      callers.flatMap((caller, index) => {
        const port = serviceByName(world.topology, callers[index + 1] ?? service)?.ports[0]?.port;
        const cgroup = `cgroup:/system.slice/${serviceByName(world.topology, caller)?.unit}`;
        const timers = `bytes_sent:${Math.round(world.nowMs)} lastsnd:${delayMs} lastrcv:${delayMs + 200}`;
        return Array.from(
          { length: WAITING_CONNECTIONS },
          (_, portOffset) =>
            `ESTAB 0 0 127.0.0.1:${40_000 + portOffset} 127.0.0.1:${port} ${cgroup}\n\t cubic ${timers}\n`,
        );
      }),
    )
    .join('');

/** The CPU files of a control group; undefined for any other path. A period lasts 100 ms. */
export const cgroupFile = ({ world, node }: Shell, path: string): string | undefined => {
  const [, unit, name] = /^\/sys\/fs\/cgroup\/system\.slice\/([^/]+)\/cpu\.(max|stat)$/u.exec(path) ?? [];
  if (unit === undefined) return undefined;
  const quota = world
    .faultsOn(node, 'slow')
    .find(({ service }) => serviceByName(world.topology, service)?.unit === unit)?.cpuQuota;
  const periods = quota ? Math.floor(world.nowMs / 100) : 0;
  return name === 'max'
    ? `${quota ? quota * 1000 : 'max'} 100000\n`
    : `nr_periods ${periods}\nnr_throttled ${periods}\n`;
};
