/** Builds the lines of the confirmation that only a typed command has, whether it is ad hoc or a patch. */

import { UNKNOWN_EFFECT } from '../../act/plan/changes.ts';
import { isPatch, isTyped } from '../../model/actions/custom-command.ts';
import { isReadingLine } from '../../model/actions/reading-commands.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { commandEntries, type Detail, type Entry, optionalEntry } from './entry.ts';
import { leftOutEntries } from './rollout-entries.ts';

/** Shows the commands of any plan. A brief confirmation shows a typed line as it was typed. */
export const runEntries = (plan: RolloutPlan, detail: Detail): readonly Entry[] =>
  detail === 'full' || !isTyped(plan.customCommand)
    ? commandEntries(plan, detail)
    : optionalEntry('runs', plan.customCommand.adHocLine, 'strong');

/** Nothing can be forecast for an ad hoc command, so these entries say only where and how it runs. */
export const adHocEntries = (plan: RolloutPlan, detail: Detail): readonly Entry[] => {
  const plans = plan.steps.map((step) => step.plan);
  const nodes = nodeRanges(plans.map(({ target }) => target.node));
  const onlyReads = plans.every(({ changes }) => changes.length === 0);
  // The command line prints the full text, and has no keys.
  const patchHint = detail === 'brief' && !onlyReads ? '. Ctrl-O patches one node at a time.' : '';
  return [
    ...optionalEntry('nodes', plans.length > 1 ? `${nodes}, all at once${patchHint}` : nodes || undefined),
    ...leftOutEntries(plan),
    ...optionalEntry(
      'timing',
      'It has no time limit, and continues if you quit. In the console, :cancel ends it.',
    ),
    ...runEntries(plan, detail),
  ];
};

/** Says what a patch does. The rest of its confirmation is that of a reboot. */
export const patchEntries = ({ customCommand }: RolloutPlan): readonly Entry[] =>
  isPatch(customCommand)
    ? [
        ...optionalEntry(
          'patch',
          'After the command, a node is rebooted if it needs that. Otherwise its outdated services are restarted. The forecast assumes a reboot.',
        ),
        ...optionalEntry(
          'hazard',
          isReadingLine(customCommand?.adHocLine ?? '') ? undefined : UNKNOWN_EFFECT,
          'flag',
        ),
      ]
    : [];
