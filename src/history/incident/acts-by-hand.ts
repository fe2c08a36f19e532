/** Tells as actions of a report what people did with sudo on the nodes themselves, or with plasmatop on another host. Pure. */

import type { SudoAct } from '../../diagnose/logs/sudo-acts.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import type { Act } from './acts.ts';

const STARTS = ['start', 'restart', 'try-restart', 'reload-or-restart', 'try-reload-or-restart'];
const STOPS = [
  ...[...STARTS.slice(1), 'stop', 'kill', 'isolate', 'default', 'rescue', 'emergency'],
  ...['reboot', 'soft-reboot', 'kexec', 'poweroff', 'halt'],
];
/** systemd gives up on a start or a stop after this time, unless the unit says otherwise. */
const TIMEOUT_MS = 90_000;

type Named = Pick<Service, 'name' | 'unit' | 'moreUnits'>;

const nameOf = (unit: string, services: readonly Named[]): string =>
  services.find((service) => hasUnit(service, unit))?.name ?? unitLabel(unit);

/** An act on several units becomes one action for each. What neither stops nor starts anything is left out. */
export const asActs = (
  found: readonly SudoAct[],
  servicesOn: (node: NodeName) => readonly Named[],
): readonly Act[] =>
  found.flatMap(({ node, atMs, user, verb, units }): readonly Act[] => {
    const [stops, starts] = [STOPS.includes(verb), STARTS.includes(verb)];
    if (!stops && !starts) return [];
    const targets =
      units.length === 0 ? [node] : units.map((unit) => `${nameOf(unit, servicesOn(node))}@${node}`);
    return targets.map((target) => ({
      ...{ id: `${atMs} ${user} ${verb} ${target}`, atMs, who: `${user} with sudo on the node` },
      ...{
        what: `${verb} ${target}`,
        verb,
        targets: [target],
        why: '',
        node,
        stops,
        starts,
        untilMs: atMs + TIMEOUT_MS,
      },
    }));
  });
