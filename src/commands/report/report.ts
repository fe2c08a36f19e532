/**
 * `plasmatop report`: writes the first draft of a post-mortem from the recording, the audit log and the nodes'
 * journals.
 */

import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type AuditEntry, isOfCluster } from '../../act/audit/records.ts';
import { readFullAudit } from '../../act/audit-file/read.ts';
import type { Config } from '../../config/types.ts';
import { evidenceChainOf } from '../../diagnose/clues/evidence.ts';
import { faultFindings, SPREAD_MS } from '../../history/incident/findings.ts';
import { createIncident, type Incident, withOperatorActions } from '../../history/incident/incident.ts';
import {
  isSentByActions,
  type OperatorAction,
  operatorActionsOf,
  uniqueOperatorActions,
} from '../../history/incident/operator-actions.ts';
import { nodeEvents } from '../../history/node-events.ts';
import { findIncidents } from '../../history/recording/find-incidents.ts';
import { isNothingRecorded, openRecording, type Recording } from '../../history/recording/reader.ts';
import { rankedNews } from '../../history/what-is-new.ts';
import { localZone } from '../../lib/clock.ts';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import { actionsOf } from '../../model/actions/rollouts.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { toHtml, toMarkdown } from '../../views/report/document.ts';
import type { IncidentReport } from '../../views/report/incident-sections.ts';
import { reportBlocks } from '../../views/report/report.ts';
import { type CommandContext, defineCommand, exitCode, Refusal, refusal, wrongConfig } from '../command.ts';
import { file, nodes, TIME_FORMATS_HELP, time } from '../command-line/flags.ts';
import { tryConfig } from '../load-config.ts';
import { readManualActions, readUnrecorded } from './journals.ts';

/** This much of the recording is read after an incident, because a reboot shows only when ssh has reconnected. */
const READ_AFTER_INCIDENT_MS = 30_000;
/** The log line and the clues of a finding arrive within this time after its headline. */
const CLUES_MS = 5000;
const DAY_MS = 86_400_000;

/**
 * Evaluates the recording again for each incident that ended after `sinceMs`, and collects the actions recorded with
 * them.
 */
const readIncidents = async (recording: Recording, sinceMs: number) => {
  const periods = (await findIncidents(recording)).filter(({ toMs = Infinity }) => toMs >= sinceMs);
  const incidents: Incident[] = [];
  let actions: readonly OperatorAction[] = [];
  for (const [index, { fromMs, toMs = recording.toMs }] of periods.entries()) {
    const { add, finish } = createIncident();
    const nextMs = periods[index + 1]?.fromMs ?? Infinity;
    const range = { fromMs: fromMs - SPREAD_MS, toMs: Math.min(toMs + READ_AFTER_INCIDENT_MS, nextMs - 1) };
    for await (const { cluster, rollouts } of recording.moments(range)) {
      add(cluster);
      actions = uniqueOperatorActions([...actions, ...operatorActionsOf([], actionsOf(rollouts), rollouts)]);
    }
    const incident = finish();
    if (incident !== undefined) incidents.push(incident);
  }
  return { incidents, actions };
};

/** Only a web page has pictures. In Markdown they would take more lines than all of the text. */
const isWebPage = (out: string | undefined): boolean => out?.endsWith('.html') === true;

/**
 * Adds what was new until the end, the evidence of the worst moment, and pictures of the console at the start, that
 * moment and the recovery.
 */
const illustrate = async (
  incident: Incident,
  recording: Recording,
  hasPictures: boolean,
): Promise<IncidentReport> => {
  const { worst, fromMs, healthyMs } = incident;
  const worstMs = Math.max(worst.fromMs, Math.min(worst.fromMs + CLUES_MS, worst.toMs - 1));
  const pictureAt = async (atMs: number | undefined, caption: string): Promise<IncidentReport['screens']> => {
    if (!hasPictures || atMs === undefined) return [];
    const { screenOf } = await import('./screen.ts');
    const moment = await recording.at(atMs);
    return moment ? [{ atMs: moment.nowMs, caption, screen: screenOf(moment) }] : [];
  };
  const cluster = (await recording.at(worstMs))?.cluster;
  const finding = cluster && faultFindings(cluster)[0];
  const last = await recording.at(Math.max(incident.fromMs, incident.toMs - 1));
  // The timeline has the actions already.
  const reported = last
    ? nodeEvents(last.cluster).filter((event) => !isSentByActions(event, incident.actions))
    : [];
  return {
    incident,
    news: last ? rankedNews(last.cluster, [...last.events, ...reported]) : [],
    evidence: finding ? evidenceChainOf(cluster, finding) : [],
    screens: [
      ...(worst.fromMs - fromMs < SPREAD_MS ? [] : await pictureAt(fromMs, 'at the start')),
      ...(await pictureAt(worstMs, 'at the worst moment')),
      ...(await pictureAt(healthyMs, 'after the recovery')),
    ],
  };
};

/** Reads the audit entries of the recorded cluster; none if the file does not exist. */
const readAudit = async (path: string, recording: Recording): Promise<readonly AuditEntry[]> => {
  const { inventory } = (await recording.at(recording.toMs)) ?? {};
  if (inventory === undefined) return [];
  const { entries } = await readFullAudit(path).catch(() => ({ entries: [] }));
  return entries.filter((entry) => isOfCluster(entry, inventory));
};

/** Writes a new file. Throws a `Refusal` if the file exists, because somebody may have edited it. */
const save = (path: string, text: string): Promise<void> =>
  writeFile(path, text, { flag: 'wx', mode: 0o600 }).catch((error: unknown) => {
    throw codeOf(error) === 'EEXIST'
      ? refusal(
          `${path} exists already`,
          'Choose another name: the existing file may have been edited',
          exitCode.cannotCreate,
        )
      : refusal(`${path} cannot be written: ${reasonIn(error)}`, '', exitCode.cannotCreate);
  });

const noIncidentText = (sinceMs: number, recording: Recording | undefined, hasJournals: boolean): string => {
  if (recording === undefined) return 'nothing was recorded, and the journals of the nodes show no failure';
  const [from, to] = [Math.max(sinceMs, recording.fromMs), recording.toMs].map((atMs) =>
    formatDateTime(atMs, localZone(atMs)),
  );
  const journalsText = hasJournals ? ', and the journals of the nodes show no failure at other times' : '';
  return `nothing was wrong in the recording from ${from} to ${to}${journalsText}`;
};

const NO_SOURCE_REMEDY =
  'No journal of a node can be read, either. An open console records what it sees; plasmatop record does so without a screen';

const flags = {
  since: { type: time, help: 'only incidents that ended since then (default 24h)' },
  out: { type: file, help: 'write to FILE: .html for a web page, anything else for Markdown' },
  ...nodes,
};

/** The sources from which the report is made. */
type Sources = {
  readonly config: Config | undefined;
  /** The same configuration, but only if its nodes may be contacted. */
  readonly liveConfig: Config | undefined;
  readonly recording: Recording | undefined;
  /** The journal events of the times that the recording does not cover. */
  readonly unrecorded: Awaited<ReturnType<typeof readUnrecorded>> | undefined;
  readonly unreadableNodes: readonly string[];
};

/** Opens the recording, and reads the journals. Throws a `Refusal` if neither is available. */
const openSources = async (sinceMs: number, context: CommandContext): Promise<Sources> => {
  const { clock, cwd } = context;
  const [namedPath] = context.args;
  // A named recording may come from another host, so it needs no configuration, and no node is contacted for it.
  const loaded = tryConfig(context);
  if (!loaded.ok && namedPath === undefined) throw wrongConfig(loaded.problems);
  const config = loaded.ok ? loaded.config : undefined;
  const liveConfig = namedPath === undefined ? config : undefined;
  const path = liveConfig?.record.directory ?? resolve(cwd, namedPath ?? '');
  const recordingOrError = await openRecording([path], { nowMs: clock.now() }).catch((error: unknown) => {
    // The journals can stand in for a recording that is missing or damaged, but not for one that is ambiguous.
    if (isNothingRecorded(error) || context.unreadable.has('recording')) return reasonIn(error);
    throw refusal(`no recording can be read: ${reasonIn(error)}`, '', exitCode.noInput);
  });
  const recording = typeof recordingOrError === 'string' ? undefined : recordingOrError;
  const unrecorded = liveConfig && (await readUnrecorded(liveConfig, sinceMs, recording, context));
  const unreadableNodes = unrecorded?.unreadable ?? [];
  if (recording === undefined && unreadableNodes.length === (liveConfig?.inventory.nodes.length ?? 0)) {
    if (context.unreadable.has('recording')) throw new Refusal('', exitCode.noInput);
    throw refusal(
      `no recording can be read: ${recordingOrError}`,
      liveConfig ? NO_SOURCE_REMEDY : '',
      exitCode.noInput,
    );
  }

  return { config, liveConfig, recording, unrecorded, unreadableNodes };
};

/** Describes each recorded incident, with the actions from the recording, the audit log and the nodes' sudo logs. */
const incidentReports = async (
  { config, liveConfig, recording }: Sources,
  sinceMs: number,
  context: CommandContext<typeof flags>,
): Promise<readonly IncidentReport[]> => {
  if (recording === undefined) return [];
  const { incidents, actions: recordedActions } = await readIncidents(recording, sinceMs);
  const audit = config ? await readAudit(config.audit.file, recording) : [];
  const manualActions = liveConfig ? await readManualActions(liveConfig, incidents, audit, context) : [];
  const actions = uniqueOperatorActions([
    ...recordedActions,
    ...operatorActionsOf(audit, [], []),
    ...manualActions,
  ]);
  const reports: IncidentReport[] = [];
  for (const incident of incidents)
    reports.push(
      await illustrate(withOperatorActions(incident, actions), recording, isWebPage(context.flags.out)),
    );
  if (!context.unreadable.has('recording'))
    for (const problem of recording.problems) context.stderr.write(`plasmatop: ${problem}\n`);
  return reports;
};

const report = async (context: CommandContext<typeof flags>): Promise<number> => {
  const { stderr, clock, cwd } = context;
  const sinceMs = context.flags.since?.(clock.now()) ?? clock.now() - DAY_MS;
  const sources = await openSources(sinceMs, context);
  const { config, liveConfig, recording, unrecorded, unreadableNodes } = sources;
  const reports = await incidentReports(sources, sinceMs, context);

  const firstMs = reports[0]?.incident.fromMs ?? unrecorded?.events[0]?.atMs;
  if (firstMs === undefined) {
    if (unreadableNodes.length > 0)
      stderr.write(`plasmatop: the journal of ${sentenceList(unreadableNodes)} cannot be read\n`);
    // The incident may be in the part that cannot be read, which is reported when the command ends.
    if (context.unreadable.has('recording')) return exitCode.noInput;
    stderr.write(`plasmatop: ${noIncidentText(sinceMs, recording, liveConfig !== undefined)}\n`);
    return exitCode.ok;
  }
  const zone = localZone(firstMs);
  const title = `Incident report of ${recording?.cluster ?? config?.inventory.cluster}, ${formatDateTime(firstMs, zone)}`;
  const blocks = reportBlocks(title, reports, zone, unrecorded, context.unreadable.sentences());
  const { out } = context.flags;
  const text = isWebPage(out) ? toHtml(title, blocks) : toMarkdown(blocks);
  if (out === undefined) context.stdout.write(text);
  else {
    await save(resolve(cwd, out), text);
    stderr.write(`plasmatop: wrote ${resolve(cwd, out)}\n`);
  }
  return exitCode.ok;
};

export const command = defineCommand({
  args: { usage: '[FILE]', type: file },
  flags,
  sections: [TIME_FORMATS_HELP],
  examples: [
    ['plasmatop report --since 3h', 'as Markdown, to read or to copy'],
    ['plasmatop report --out incident.html', 'as a page with pictures of the screen'],
  ],
  exits: [
    ['0', 'written, or nothing was wrong'],
    ['66', 'stored data cannot be read, or there is neither a recording nor a journal'],
    ['73', 'the file exists, or cannot be written'],
  ],
  run: report,
});
