/** Helpers for the tests of actions: they detect changes to a node, and press the keys that lead to an action. */
import { expect } from 'vitest';
import { READY_FOR_YES } from '../../helpers/screen-text.ts';
import type { Screen, Simulation } from '../harness/simulated.ts';

/** sudo for anything but reading or asking, a verb of systemctl that does not only read, or a note in /dev/shm. */
const MUTATING_PATTERNS = [
  /\bsudo (?!-n (?:journalctl|-l) |--version )/u,
  /\bsystemctl (?!(?:--user )?(?:show|status|cat|list-[a-z-]+) )[a-z]/u,
  /\b(?:ln|rm) -/u,
];

/** The lines that have reached a node and do more than read. */
export const mutatingCommands = ({ fakeSsh }: Pick<Simulation, 'fakeSsh'>): readonly string[] =>
  fakeSsh.sent
    .map(({ line }) => line)
    .filter((line) =>
      MUTATING_PATTERNS.some((change) => change.test(line.replace(/sudo -n -l [^;]*/gu, ''))),
    );

/** Fails if a node was changed, or if the audit has a record. */
export const expectNoActionRan = (simulation: Pick<Simulation, 'fakeSsh' | 'audit'>): void =>
  expect({ sent: mutatingCommands(simulation), audit: simulation.audit() }).toEqual({ sent: [], audit: [] });

/** One property of a unit, as systemd has it. */
export const readUnitProperty = async (
  { onNode }: Pick<Simulation, 'onNode'>,
  node: string,
  unit: string,
  property = 'ActiveState',
): Promise<string> => (await onNode(node, `systemctl show -P ${property} -- ${unit}.service`)).trim();

/** Lets time pass until a unit is in this state. */
export const untilUnitState = ({ clock, world }: Simulation, node: string, unit: string, state: string) =>
  clock.until(() => expect(world.node(node)?.manager?.unit(`${unit}.service`)?.active).toBe(state));

/** The text without frames and line breaks. */
export const withoutLayout = (text: string): string => text.replace(/[│║\s]+/gu, ' ');

/** Filters the tree to a service, and puts the cursor on its row for node02. */
export const selectOnNode02 = async (screen: Screen, service: string): Promise<void> =>
  expect(await screen.press('/', service, 'enter', 'g', 'right', 'down', 'down')).toMatch(/❯\W*node02/u);

export const confirmDialog = async (screen: Screen): Promise<void> => {
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
};
