/** Builds the table of a confirmation with several steps: their order, what users lose, and for how long. Pure. */

import { riskTexts } from '../../act/plan/risk.ts';
import { roleLabel, stepLabel } from '../../act/plan/rollout-text.ts';
import { lossRank } from '../../act/plan/user-loss.ts';
import { inSentence } from '../../diagnose/impact/user-impact.ts';
import type { Plan, UserLoss } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instancesOn } from '../../model/lookup.ts';
import type { PlannedStep, RolloutPlan } from '../../model/rollout.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { plural } from '../../model/text/phrases.ts';
import { roleText } from '../../state/roles.ts';
import { stepText } from '../frame/progress-banner.tsx';
import { clip, width } from '../text.ts';
import { disturbsNothing, lostServicesText, safetyReason } from './consequence.ts';
import { batchesOf, downtimeOf, lossOfBatch } from './downtime.ts';
import type { Entry } from './entry.ts';

type StepRow = {
  /** The position in the order. Steps that run together share it. */
  readonly number: number;
  readonly name: string;
  /** The forms of what users lose, the longest first. */
  readonly texts: readonly string[];
  readonly time: string;
  readonly loss: UserLoss | undefined;
  readonly hasRisk: boolean;
};

const lossTexts = (loss: UserLoss): readonly string[] => {
  const down = `${lostServicesText(loss)} ${loss.services.length === 1 ? 'is' : 'are'} down`;
  if (loss.text === undefined) return [down];
  const text = inSentence(loss.text);
  return loss.services.every((title) => text.includes(title)) ? [text] : [`${text}: ${down}`, text];
};

/** Describes a step for which no loss is forecast. */
const outlookTexts = (plan: Plan, cluster: Cluster): readonly string[] => {
  const { risk, undrained, drains, verb } = plan;
  if (risk?.kind === 'hazard' || risk?.kind === 'unproved') return ['not known to be safe'];
  if (risk !== undefined) return [`would ${riskTexts(risk).would}`];
  if (undrained !== undefined && verb !== 'undrain') return ['some requests will probably fail'];
  if (disturbsNothing(cluster, plan)) return ['no loss: nothing that runs is stopped', 'no loss'];
  const isDrained = verb !== 'drain' && drains?.some(({ isLeftOver }) => !isLeftOver);
  const reason = isDrained ? 'it is drained first' : safetyReason(plan);
  return [...(reason === undefined ? [] : [`no outage: ${reason}`]), 'no outage'];
};

const roleSuffix = (step: PlannedStep, cluster: Cluster): string => {
  const { role, plan } = step;
  const hostsPrimary =
    role === 'leader' &&
    plan.target.kind === 'node' &&
    instancesOn(cluster, plan.target.node).some((one) => roleText(cluster.topology, one) === 'primary');
  if (hostsPrimary) return ' (primary)';
  return role === 'plain' ? '' : ` (${roleLabel(cluster.topology, step)})`;
};

/** The steps of a fix differ in what they do, so each row says that instead. */
const fixRow = (step: PlannedStep, number: number, { topology }: Cluster): StepRow => {
  const role = step.role === 'leader' ? ` (${roleLabel(topology, step)})` : '';
  const { loss, risk } = step.plan;
  const texts = [`${stepText(topology, step.plan)}${role}`];
  return { number, name: '', texts, time: '', loss, hasRisk: risk !== undefined };
};

/** In a narrower table, the text of a loss needs the columns of the roles. It names a lost primary itself. */
const ROLES_BESIDE_LOSSES_FROM = 90;

const stepRows = (plan: RolloutPlan, cluster: Cluster, columns: number): readonly StepRow[] => {
  const hasRoles = columns >= ROLES_BESIDE_LOSSES_FROM || plan.steps.every((step) => !step.plan.loss);
  return batchesOf(plan).flatMap((batch, index) =>
    batch.map((step): StepRow => {
      if (plan.verb === 'fix') return fixRow(step, index + 1, cluster);
      const loss = lossOfBatch(batch);
      const role = hasRoles ? roleSuffix(step, cluster) : '';
      return {
        number: index + 1,
        name: `${stepLabel(plan, step.plan.target)}${role}`,
        texts: loss ? lossTexts(loss) : outlookTexts(step.plan, cluster),
        time: disturbsNothing(cluster, step.plan) ? '' : downtimeOf([step], cluster).cell,
        loss,
        hasRisk: step.plan.risk !== undefined,
      };
    }),
  );
};

const GAP = '  ';
/** A name takes at most this share of a row. */
const NAME_SHARE = 0.4;

const padded = (text: string, columns: number): string =>
  `${clip(text, columns)}${' '.repeat(Math.max(0, columns - width(text)))}`;

const alignedEntries = (rows: readonly StepRow[], columns: number): readonly Entry[] => {
  const widest = (textOf: (row: StepRow) => string): number => Math.max(...rows.map(textOf).map(width));
  const numberColumns = widest(({ number }) => `${number}`);
  const nameColumns = Math.min(
    widest(({ name }) => name),
    Math.floor(columns * NAME_SHARE),
  );
  const timeColumns = widest(({ time }) => time);
  const withGap = (cellColumns: number): number => cellColumns && cellColumns + GAP.length;
  const freeColumns = columns - numberColumns - 1 - withGap(nameColumns) - withGap(timeColumns);
  const textOf = ({ texts }: StepRow): string =>
    texts.find((text) => width(text) <= freeColumns) ?? clip(texts.at(-1) ?? '', freeColumns);
  const textColumns = widest(textOf);
  return rows.map((row): Entry => {
    // Without a limit, a long row is wrapped, and padding would only lengthen the others.
    const lossCell = columns === Infinity ? textOf(row) : padded(textOf(row), textColumns);
    const cells = [padded(row.name, nameColumns), lossCell, row.time];
    const text = `${padded(`${row.number}`, numberColumns)} ${cells.filter(Boolean).join(GAP)}`.trimEnd();
    return { label: 'order', text, tone: 'plain', marker: row.loss?.kind === 'outage' ? 'danger' : 'none' };
  });
};

/**
 * Returns a row for each step, none for a single one. If they are more than `maxRows`, those with the worst losses
 * stay, then those with a risk, and then the first ones.
 */
export const stepTableEntries = (
  plan: RolloutPlan,
  cluster: Cluster,
  { columns = Infinity, maxRows = Infinity } = {},
): readonly Entry[] => {
  if (plan.steps.length < 2) return [];
  const rows = stepRows(plan, cluster, columns);
  if (rows.length <= maxRows) return alignedEntries(rows, columns);
  const kept = new Set(
    sortByScores(rows, ({ loss, hasRisk }) => [lossRank(loss), hasRisk]).slice(0, maxRows - 1),
  );
  const { shown = [], hidden = [] } = Object.groupBy(rows, (row) => (kept.has(row) ? 'shown' : 'hidden'));
  const riskCount = hidden.filter(({ loss, hasRisk }) => loss ?? hasRisk).length;
  const text = `and ${plural(hidden.length, 'more step')}${riskCount > 0 ? `, ${riskCount} of them not safe` : ''}`;
  return [...alignedEntries(shown, columns), { label: 'order', text, tone: 'faint', marker: 'none' }];
};
