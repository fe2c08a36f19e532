/** Runs one of the operator's own commands that changes nothing. Nodes with the same output and end are shown once. */

import PQueue from 'p-queue';
import { type OwnCommand, ownCommandWords, ownExitText, ownWaitMs } from '../../model/actions/own-command.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isLinkUp } from '../../model/lookup.ts';
import type { ReadLine, RemotePageRequest } from '../../model/remote-page.ts';
import { plural } from '../../model/text/durations.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { Link } from '../../observe/ssh/types.ts';

const NODES_AT_ONCE = 32;
const MAX_KIB = 64;
const LINE_CHARS = 400;
/** Shared by the groups, so that a long output does not push the others off the page. */
const LINES = 450;

type Answer = { readonly end: string; readonly text: string };

const ask = async (own: OwnCommand, link: Link | undefined): Promise<Answer> => {
  if (link === undefined) return { end: 'no ssh connection', text: '' };
  const maxBytes = MAX_KIB * 1024;
  const ran = await lowPriority(link).run(ownCommandWords(own), {
    timeoutMs: ownWaitMs(own),
    maxBytes,
    endsWhenFull: true,
  });
  const clean = (text: string): string => sanitiseBlock(text, maxBytes).trimEnd();
  if (!ran.ok) return { end: ran.failure.detail, text: clean(ran.printed ?? '') };
  const text = [clean(ran.stdout), clean(ran.stderr)].filter(Boolean).join('\n');
  if (ran.truncated) return { end: `ended after ${MAX_KIB} KiB of output`, text };
  return { end: ownExitText(own, ran.exitCode, ran.durationMs), text };
};

export const readOutput = async (
  { run }: RemotePageRequest,
  cluster: Cluster,
  linkTo: (node: NodeName) => Link | undefined,
): Promise<readonly ReadLine[]> => {
  if (run === undefined) return [];
  const answers = await new PQueue({ concurrency: NODES_AT_ONCE }).addAll(
    run.nodes.map((node) => async () => ({
      node,
      ...(await ask(run.own, isLinkUp(cluster, node) ? linkTo(node) : undefined)),
    })),
  );
  const groups = [...Map.groupBy(answers, ({ end, text }) => `${end}\n${text}`).values()];
  const share = Math.max(1, Math.floor(LINES / groups.length) - 2);
  const linesOf = (group: typeof answers): readonly ReadLine[] => {
    const { end = '', text = '' } = group[0] ?? {};
    const lines = text === '' ? [] : text.split('\n');
    const more = lines.length - share;
    return [
      { text: `${nodeRanges(group.map(({ node }) => node))} (${group.length}): ${end}`, as: 'heading' },
      ...lines.slice(0, share).map((line) => ({ text: sanitiseBlock(line, LINE_CHARS) })),
      ...(more > 0 ? [{ text: `${plural(more, 'more line')} left out.`, as: 'note' } as const] : []),
    ];
  };
  return [
    { text: remoteCommand(run.own.run), as: 'note' },
    ...groups.toSorted((one, other) => other.length - one.length).flatMap(linesOf),
  ];
};
