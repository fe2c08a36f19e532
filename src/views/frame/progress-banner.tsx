/**
 * The progress banner, which replaces the header's summary while a boot or an action runs. Its sentence stays the same
 * from start to end, and only the numbers change. The steps of a boot are the units that it starts, and those of a
 * rollout are its actions.
 */

import { Box } from 'ink';
import type { PropsWithChildren } from 'react';
import { actionCountText } from '../../act/plan/rollout-text.ts';
import { entryLog } from '../../diagnose/first-boot/entry-log.ts';
import { asSentence } from '../../diagnose/impact/user-impact.ts';
import { startText } from '../../diagnose/steps/proposal.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Plan } from '../../model/action.ts';
import { displayedVerb, targetPhrase, unitLabel, verbPhrase } from '../../model/actions/action-name.ts';
import { type CustomCommand, isPatch } from '../../model/actions/custom-command.ts';
import { singlePlanOf } from '../../model/actions/rollouts.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { Rollout, RolloutPlan, RolloutStep } from '../../model/rollout.ts';
import { formatElapsed, formatProgress } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { serviceByUnit, serviceTitle } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import { bootOf } from '../../state/boot.ts';
import { isBootOnTime, progressBannerOf } from '../../state/progress-banner.ts';
import { displayedData } from '../../state/state.ts';
import { Region, Row } from '../parts/boxes.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label, Span } from '../parts/text.tsx';
import { Quorums } from '../quorums.tsx';
import { width, wrapTo } from '../text.ts';
import { actionVerdict } from '../verdict-labels.ts';

/** The sentence has a minimum width, so that the bar does not move when a number gains a digit. */
const SENTENCE_COLUMNS = 60;
const METER_COLUMNS = { min: 6, max: 40 };
/** The bar of an action that takes longer than expected stops here, so that it does not look finished. */
const RUNNING_MAX_SHARE = 0.95;

type ProgressProps = {
  readonly verdict: Verdict;
  /** From 0 to 1. Without it, there is no bar. */
  readonly share?: number;
  readonly children: string;
};

/** A sentence about something that takes time, and a bar if there is space for one. */
export const Progress = ({ verdict, share, children }: ProgressProps) => {
  const { columns } = useViewport();
  const sentenceColumns = Math.max(SENTENCE_COLUMNS, width(children));
  const meterColumns = Math.min(METER_COLUMNS.max, columns - sentenceColumns - 5);
  const filled = Math.round(Math.min(1, share || 0) * meterColumns);
  const { passed, rest } = useTheme().symbols;
  return (
    <Row paddingX={1} columnGap={1}>
      <Glyph verdict={verdict} />
      <Box width={Math.min(sentenceColumns, columns - 4)}>
        <Label tone="strong">{children}</Label>
      </Box>
      {share !== undefined && meterColumns >= METER_COLUMNS.min && (
        <Cell>
          <Span tone={verdict} text={passed.repeat(filled)} />
          <Span tone="faint" text={rest.repeat(meterColumns - filled)} />
        </Cell>
      )}
    </Row>
  );
};

const Line = ({ children }: PropsWithChildren) => <Row paddingLeft={3}>{children}</Row>;

/** Shows the impact on users during an outage. Milder impact changes with each step, so the votes replace it. */
const UserImpact = () => {
  const { verdict, users } = useCluster().headline;
  return <Line>{verdict === 'down' ? <Label tone="down">{users}</Label> : <Quorums />}</Line>;
};

const BootBanner = () => {
  const { nodes, done, total, etaMs, heldBy } = useSelector(bootOf);
  const cluster = useCluster();
  const { headline } = cluster;
  const isClusterBoot = useSelector((state) => displayedData(state).bootSinceMs !== undefined);
  const names = nodes.flatMap(({ node, hasSnapshot, isBootFinished }) =>
    isClusterBoot || (hasSnapshot && !isBootFinished) ? node : [],
  );
  const bootingNodes = names.length > 1 ? plural(names.length, 'node') : listNodes(names);
  const timeLeft =
    etaMs === undefined && done < total ? 'time left not known' : `about ${formatElapsed(etaMs ?? 0)} left`;
  const { columns } = useViewport();
  const isOnTime = useSelector(isBootOnTime);
  const slowestNode = nodes.find(({ node }) => node === heldBy?.node);
  const log = slowestNode?.blockingEntry && entryLog(cluster, slowestNode.node, slowestNode.blockingEntry);
  const cause = ['ok', 'starting', 'unknown'].includes(headline.verdict) ? undefined : headline.cause;
  const logLines = log === undefined ? [] : wrapTo(`Log: ${log}`, columns - 4, cause ? 1 : 2);
  return (
    <>
      <Progress verdict={isOnTime ? 'starting' : 'late'} share={done / total}>
        {`Booting ${bootingNodes}: ${done} of ${total} steps done, ${timeLeft}.`}
      </Progress>
      <Line>{heldBy && <Label>Waiting for {heldBy.message}</Label>}</Line>
      <Quorums paddingLeft={3} />
      {(cause || logLines.length === 0) && (
        <Line>{cause && <Label tone={isOnTime ? undefined : 'late'}>{cause}</Label>}</Line>
      )}
      {logLines.map((text) => (
        <Line key={text}>
          <Label>{text}</Label>
        </Line>
      ))}
    </>
  );
};

/** Of the custom commands, only those that may reboot have a banner. */
const rebootVerb = (command: CustomCommand): string => (isPatch(command) ? 'patch' : 'reboot');

export const stepText = (topology: Topology, plan: Plan): string => {
  if (plan.customCommand) return `${rebootVerb(plan.customCommand)} ${plan.target.node}`;
  return plan.verb === 'bring-up'
    ? startText(topology, plan.starts, plan.target.node)
    : `${verbPhrase(displayedVerb(plan))} ${targetPhrase(plan.target)}`;
};

const stepVerdict = (step: RolloutStep): Verdict | undefined => {
  if (step.action !== undefined) return actionVerdict(step.action);
  return step.state === 'running' ? 'starting' : undefined;
};

/** Lists the steps in columns. If they do not all fit, the rows of ended steps are dropped first. */
const Steps = ({ steps }: { readonly steps: readonly RolloutStep[] }) => {
  const { topology } = useCluster();
  const { columns, rows } = useViewport();
  const { glyph, symbols } = useTheme();
  const cells = steps.map((step) => ({ text: stepText(topology, step.plan), verdict: stepVerdict(step) }));
  const cellWidth = Math.min(columns, Math.max(...cells.map(({ text }) => width(text))) + 4);
  const perRow = Math.max(1, Math.floor(columns / cellWidth));
  const endedCount = steps.filter(({ state }) => state === 'ended').length;
  const firstRow = Math.max(
    0,
    Math.min(Math.floor(endedCount / perRow), Math.ceil(steps.length / perRow) - rows),
  );
  return (
    <Box flexWrap="wrap">
      {cells.slice(firstRow * perRow, (firstRow + rows) * perRow).map(({ text, verdict }) => (
        <Cell key={text} width={cellWidth} tone={verdict ?? 'faint'}>
          {`${verdict === undefined ? symbols.dot : glyph(verdict)} ${text}`}
        </Cell>
      ))}
    </Box>
  );
};

const rolloutActivityText = (topology: Topology, plan: RolloutPlan): string => {
  const { verb, customCommand, name, quorum, steps } = plan;
  const singlePlan = singlePlanOf(plan);
  if (customCommand)
    return `${rebootVerb(customCommand)}ing ${singlePlan?.target.node ?? plural(steps.length, 'node')}`;
  if (singlePlan) return `${verbs[displayedVerb(singlePlan)].progressive} ${targetPhrase(singlePlan.target)}`;
  if (verb !== 'fix') return `${verbs[verb].progressive} ${name}`;
  const lostQuorum = quorum.find(({ now, needed }) => now < needed);
  if (lostQuorum !== undefined) return `fixing ${serviceTitle(topology, lostQuorum.service)}'s quorum`;
  const units = steps.flatMap(({ plan }) => (plan.verb === 'bring-up' ? plan.starts : plan.units));
  const [first = unitLabel(units[0] ?? name), ...otherTitles] = new Set(
    units.flatMap((unit) => serviceByUnit(topology, unit)?.title ?? []),
  );
  return `fixing ${first}${otherTitles.length > 0 ? ` and ${otherTitles.length} more` : ''}`;
};

const RolloutBanner = ({ rollout }: { readonly rollout: Rollout }) => {
  const { topology } = useCluster();
  const { plan, steps, startedAtMs } = rollout;
  const elapsedMs = useSelector((state) => Math.max(0, displayedData(state).nowMs - startedAtMs));
  const singlePlan = singlePlanOf(plan);
  const activity = rolloutActivityText(topology, plan);
  const stepCount = steps.length > 1 ? `${actionCountText(rollout)}, ` : '';
  return (
    <>
      <Progress
        verdict="starting"
        share={Math.min(RUNNING_MAX_SHARE, elapsedMs / (plan.expectedMs || Infinity))}
      >
        {`${asSentence(activity)}: ${stepCount}${formatProgress(elapsedMs, plan.expectedMs)}.`}
      </Progress>
      <UserImpact />
      <Region marginLeft={3}>{!singlePlan && <Steps steps={steps} />}</Region>
    </>
  );
};

export const ProgressBannerLines = () => {
  const banner = progressBannerOf(useAppState());
  return banner && (banner.kind === 'boot' ? <BootBanner /> : <RolloutBanner rollout={banner.rollout} />);
};
