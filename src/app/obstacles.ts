/** Asks the nodes what would keep the units of a plan from starting, and how far it reaches. Adds that to the facts. */

import { needsInstall, needsSettings } from '../act/plan/side-effects.ts';
import { startLimits } from '../diagnose/next-steps/start-limit.ts';
import type { Plan } from '../model/action.ts';
import { verbs } from '../model/actions/verbs.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { watchedUnits } from '../model/topology/graph.ts';
import type { Inbox } from '../observe/poll/inbox.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { Link } from '../observe/ssh/types.ts';
import { askConditions } from '../observe/systemd/conditions.ts';
import { askStarts } from '../observe/systemd/journal-query.ts';
import { askUnitSettings } from '../observe/systemd/unit-settings.ts';

type AskOptions = {
  readonly link: (node: NodeName) => Link | undefined;
  readonly inbox: Pick<Inbox, 'observe' | 'flush'>;
};

/** Resolves when the facts contain every answer, or after a few seconds. Never rejects. */
export type AskNodes = (plans: readonly Plan[]) => Promise<void>;

/** Calls `ask` for each node of the plans that is connected. */
const forEachNode = async (
  { link, inbox }: AskOptions,
  plans: readonly Plan[],
  ask: (link: Link, here: readonly Plan[]) => Promise<void>,
): Promise<void> => {
  const asks = [...Map.groupBy(plans, ({ target }) => target.node)].map(async ([node, here]) => {
    const to = link(node);
    if (to?.state().state === 'up') await ask(to, here);
  });
  await Promise.all(asks);
  inbox.flush();
};

/** Checks the conditions of the units. */
export const createAskConditions =
  (options: AskOptions): AskNodes =>
  (plans) =>
    forEachNode(options, plans, async (link, here) => {
      const units = new Set(
        here
          .filter(({ verb }) => verbs[verb].needsHealth)
          .flatMap((plan) => [...plan.units, ...plan.takesAlong, ...plan.starts]),
      );
      const asked = [...units].filter((unit) => !unit.endsWith('.target'));
      if (asked.length === 0) return;
      const unmet = await askConditions(link, asked);
      if (unmet !== undefined) options.inbox.observe({ kind: 'conditions', node: link.node, asked, unmet });
    });

/** Reads how often the units were started lately, where the account may not clear their start limits. */
export const createAskStarts =
  (options: AskOptions & { readonly sudo: boolean; readonly facts: () => ClusterFacts }): AskNodes =>
  (plans) =>
    forEachNode(options, plans, async (link, here) => {
      const facts = options.facts();
      const limits = new Map(here.flatMap((plan) => [...startLimits(plan, facts)]));
      if (limits.size === 0) return;
      const starts = await askStarts(link, {
        units: [...limits.keys()],
        withinMs: Math.max(...[...limits.values()].map(({ withinMs }) => withinMs)),
        readings: facts.clocks.get(link.node) ?? [],
        sudo: options.sudo,
      });
      options.inbox.observe({ kind: 'starts', node: link.node, answer: starts });
    });

/** Reads the settings by which the plans may reach further than their units. */
export const createAskSettings =
  (
    options: AskOptions & { readonly nodes: readonly NodeCollector[]; readonly facts: () => ClusterFacts },
  ): AskNodes =>
  (plans) =>
    forEachNode(
      options,
      plans.filter(({ verb }) => needsSettings(verb)),
      async (link, here) => {
        const nodeCollector = options.nodes.find(({ node }) => node.name === link.node);
        const { units, unitSettings } = options.facts();
        const snapshot = units.get(link.node);
        const answer = await askUnitSettings(link, {
          watched: [
            ...(nodeCollector === undefined
              ? []
              : watchedUnits(nodeCollector.topology, nodeCollector.node, snapshot)),
            ...here.flatMap((plan) => (plan.verb === 'bring-up' ? plan.units : [])),
          ],
          installed: here.flatMap((plan) => (needsInstall(plan.verb) ? plan.units : [])),
          before: unitSettings.get(link.node),
          snapshot,
        });
        options.inbox.observe({ kind: 'unitSettings', node: link.node, answer });
      },
    );

/** The further steps of a rollout are looked at when their turn comes. */
const MANIFEST_NODES = 20;
const MANIFEST_MS = 10_000;

/** Looks at the files of the units before a restart: nothing tells when one is changed or deleted. */
export const createAskManifest =
  (options: AskOptions & { readonly nodes: readonly NodeCollector[] }): AskNodes =>
  (plans) =>
    forEachNode(
      options,
      plans
        .filter(({ verb, takesAlong }) => verb === 'restart' || (verb === 'rerun' && takesAlong.length > 0))
        .slice(0, MANIFEST_NODES),
      async (link) => {
        const { collectors = [] } = options.nodes.find(({ node }) => node.name === link.node) ?? {};
        const asking = collectors
          .find(({ name }) => name === 'manifest')
          ?.ask(AbortSignal.timeout(MANIFEST_MS));
        const answer = await asking?.catch(() => undefined);
        if (answer !== undefined) options.inbox.observe(answer);
      },
    );
