/** Parses the arguments of `plasmatop wait`: what to wait for, and for how long. Pure. */

import { suggestName } from '../../config/topology/names.ts';
import type { Config } from '../../config/types.ts';
import type { WaitGoal } from '../../diagnose/wait/model.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { nodeByName } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Service, Step } from '../../model/topology.ts';
import type { HelpSection } from '../command-line/help-text.ts';
import { severalWithUnit, unitNamed } from '../named-unit.ts';

/** The part of `plasmatop wait --help` that lists what can be waited for. */
export const waitHelp: readonly HelpSection[] = [
  {
    title: 'What to wait for',
    rows: [
      ['ready', 'all first-boot steps are done, all services are up, all quorums are held'],
      ['healthy', 'all services are ok on all nodes, all quorums are held'],
      ['SERVICE', 'the service is ok on all its nodes, and its quorum is held'],
      ['STEP', 'the first-boot step is done on all its nodes'],
      ['SERVICE@NODE', 'the same on one node; also STEP@NODE'],
    ],
  },
];

export type WaitArgs = {
  /** As shown in the output: `ready`, `chainfire`, `flaredb-cluster-join@node03`. */
  readonly title: string;
  readonly goal: WaitGoal;
  /** Nodes that are left out because their systemd cannot be asked. */
  readonly leftOut: readonly NodeName[];
};

type Refusal = { readonly message: string; readonly remedy: string };

export type ParsedGoal =
  | { readonly ok: true; readonly words: WaitArgs }
  /** `config`: the arguments are right, but this configuration has no ssh with which to ask systemd. */
  | { readonly ok: false; readonly by: 'usage' | 'config'; readonly refusal: Refusal };

type WaitConfig = Pick<Config, 'topology' | 'inventory' | 'ssh'>;

const refused = (message: string, remedy: string): ParsedGoal => ({
  ok: false,
  by: 'usage',
  refusal: { message, remedy },
});

const isStep = (of: Service | Step): of is Step => 'remainAfterExit' in of;

const runsOn = (of: Service | Step, node: ClusterNode): boolean => {
  const service = isStep(of) ? of.service : of.name;
  return service === undefined || node.services.includes(service);
};

/** Waits only for those of `names` whose systemd can be asked; the others are left out. */
const askable = (
  title: string,
  names: readonly NodeName[],
  { inventory, ssh }: WaitConfig,
  goalOf: (nodes: readonly NodeName[]) => WaitGoal,
): ParsedGoal => {
  const hasSsh = (name: NodeName): boolean => ssh.enabled && nodeByName(inventory, name)?.ssh !== undefined;
  const nodes = names.filter(hasSsh);
  if (nodes.length > 0) {
    const leftOut = names.filter((name) => !hasSsh(name));
    return { ok: true, words: { title, goal: goalOf(nodes), leftOut } };
  }
  const where = ssh.enabled
    ? `${sentenceList(names.slice(0, 3))} has no ssh`
    : 'ssh is off in the configuration';
  return {
    ok: false,
    by: 'config',
    refusal: {
      message: `${title} needs ssh, because only systemd knows it; ${where}`,
      remedy: 'Enable ssh in the configuration, or use --for healthy, which needs no ssh.',
    },
  };
};

/** Checks the value of --for against the topology and the nodes. */
export const parseGoal = (text: string, config: WaitConfig): ParsedGoal => {
  const { topology, inventory } = config;
  const at = text.indexOf('@');
  const name = at === -1 ? text : text.slice(0, at);
  const nodeName = at === -1 ? undefined : text.slice(at + 1);
  const all = inventory.nodes.map((node) => node.name);

  if (name === 'ready' || name === 'healthy') {
    if (nodeName !== undefined) {
      return refused(
        `${name} applies to the whole cluster, not to one node`,
        `Use --for ${name}, or name a service or step on the node: chainfire@${nodeName}`,
      );
    }
    if (name === 'healthy')
      return { ok: true, words: { title: name, goal: { kind: 'healthy' }, leftOut: [] } };
    return askable(name, all, config, (nodes) => ({ kind: 'ready', nodes }));
  }

  const several = nodeName === undefined ? severalWithUnit(topology, name) : undefined;
  if (several !== undefined) return refused(several.message, several.remedy);
  const of = unitNamed(config, name, nodeName);
  if (of === undefined) {
    const names = ['ready', 'healthy', ...topology.services, ...topology.firstBoot.steps].map((one) =>
      typeof one === 'string' ? one : one.name,
    );
    return refused(`no service or step is called "${sanitiseLine(name, 80)}"`, suggestName(name, names));
  }
  if (nodeName !== undefined && !all.includes(nodeName)) {
    return refused(`no node is called "${sanitiseLine(nodeName, 80)}"`, suggestName(nodeName, all));
  }
  const placed = inventory.nodes.filter((node) => runsOn(of, node)).map((node) => node.name);
  const nodes = nodeName === undefined ? placed : placed.filter((one) => one === nodeName);
  if (nodes.length === 0) {
    return refused(
      `${of.name} does not run on ${nodeName ?? 'any node'}`,
      placed.length === 0
        ? 'Add it to the services of a node in the configuration.'
        : `It runs on ${sentenceList(placed)}.`,
    );
  }
  const title = nodeName === undefined ? of.name : `${of.name}@${nodeName}`;
  const whole = nodeName === undefined;
  return isStep(of)
    ? askable(title, nodes, config, (seen) => ({
        kind: 'step',
        name: of.name,
        unit: of.unit,
        nodes: seen,
        whole,
      }))
    : { ok: true, words: { title, goal: { kind: 'service', service: of.name, nodes, whole }, leftOut: [] } };
};

const SECONDS = /^\d{1,6}$/u;
const SPAN = /^(?=\d)(?:(\d{1,6})h)?(?:(\d{1,6})m)?(?:(\d{1,6})s)?$/u;
const MAX_TIMEOUT_MS = 7 * 24 * 3_600_000;

/** `90s`, `10m`, `1h30m` or plain seconds → ms, at most a week; undefined when it is none of these. */
export const parseTimeout = (text: string): number | undefined => {
  const span = SPAN.exec(SECONDS.test(text) ? `${text}s` : text);
  if (span === null) return undefined;
  const [, hours = '0', minutes = '0', seconds = '0'] = span;
  const ms = (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1000;
  return ms <= MAX_TIMEOUT_MS ? ms : undefined;
};
