/** Describes what needs attention about a unit that systemd can run, and the remedy. */

import type { UnitFacts } from '../../model/observation.ts';
import type { UnitNoteKind } from '../../model/reason.ts';
import { isUserUnit, systemctlText } from '../../model/topology/user-units.ts';
import { isDisabled, isUnreadable } from '../../model/unit.ts';

/** Something about a unit that runs and needs attention all the same. */
export type UnitNote = { readonly how: UnitNoteKind; readonly advice: string };

/** Nothing came back about this unit of the account: not even whether its systemd runs. */
export const isUnanswered = ({ unit, load, account }: UnitFacts): boolean =>
  load === 'unreadable' && isUserUnit(unit) && account === undefined;

const unreadableAdvice = (facts: UnitFacts): string =>
  isUnanswered(facts)
    ? "systemctl --user gives no answer: the account's systemd hangs, or the key may only look (docs/security.md)"
    : `systemctl cannot show it, because a byte of its command line is not UTF-8: ${systemctlText('cat', facts.unit)}`;

/** What does no harm now but will later, the nearest first. */
export const unitNotes = (facts: UnitFacts): readonly UnitNote[] => [
  ...(facts.account?.lingers === false
    ? [
        {
          how: 'until-logout' as const,
          advice:
            'this console is logged in, which keeps it running; loginctl enable-linger does so for good',
        },
      ]
    : []),
  ...(isUnreadable(facts) ? [{ how: 'unreadable' as const, advice: unreadableAdvice(facts) }] : []),
  ...(facts.needsReload === true
    ? [{ how: 'changed-on-disk' as const, advice: 'its file changed on disk: systemctl daemon-reload' }]
    : []),
  ...(isDisabled(facts)
    ? [
        {
          how: 'disabled' as const,
          advice: `it will not start after a reboot: ${systemctlText('enable', facts.unit)}`,
        },
      ]
    : []),
];
