/** Describes a start that systemd skips because a condition of the unit is not met. Pure. */

import type { Plan, Skipped } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { skippedBy } from '../../model/unit.ts';

/** Before the action: "systemd would stop iam and not start it again: ConditionPathExists=/etc/iam.yaml is not met". */
export const skippedText = ({ verb }: Pick<Plan, 'verb'>, { unit, condition }: Skipped): string => {
  const name = unitLabel(unit);
  const what = verbs[verb].interrupts ? `stop ${name} and not start it again` : `not start ${name}`;
  return `systemd would ${what}: ${condition} is not met`;
};

const WHY: Readonly<Record<NonNullable<ReturnType<typeof skippedBy>>, string>> = {
  condition: 'a condition of its unit is not met',
  assertion: 'an assertion of its unit is not met',
};

/** After it: "ConditionPathExists=/etc/iam.yaml is not met"; undefined if systemd did not skip the start. */
export const whySkipped = (unit: UnitFacts, skips: readonly Skipped[] = []): string | undefined => {
  const known = skips.find((one) => one.unit === unit.unit);
  if (known !== undefined) return `${known.condition} is not met`;
  const by = skippedBy(unit);
  return by && WHY[by];
};
