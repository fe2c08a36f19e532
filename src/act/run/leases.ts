/**
 * Announces this console's disruptive actions to consoles on other hosts and accounts, and reads their announcements.
 * An announcement is a note (a symbolic link) on nodes that all consoles reach. A note is a lease: it is renewed while
 * the action runs, and expires soon after its console has died.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Action, Plan } from '../../model/action.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import type { Topology } from '../../model/topology.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { waitAtMost } from '../../observe/ssh/wait.ts';
import type { Writer } from '../audit/model.ts';
import {
  isInForce,
  LEASE_MS,
  listCommand,
  type Note,
  type NoteContent,
  notePrefix,
  readNotes,
  removeCommand,
  writeCommand,
} from './lease.ts';

export type LeaseOptions = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly link: (node: NodeName) => Link | undefined;
  readonly clock: Clock;
  readonly self: Writer;
  readonly user: string;
};

export type Lease = {
  /** Removes the note. If the action may still be running (`isUnfinished`), the note stays until it expires. */
  readonly end: (isUnfinished: boolean) => Promise<void>;
};

/** Each note goes to up to this many nodes, so that consoles that reach different nodes still have one in common. */
const MAX_NODES = 7;
const ANSWER_TIMEOUT_MS = 5000;
/** Longest wait for the other nodes once one has the note: they only matter to consoles that do not reach that one. */
const EXTRA_WAIT_MS = 1500;
const RENEW_MS = LEASE_MS / 3;

/** The nodes that carry the notes: those with voting services, sorted so that all consoles use the same ones. */
const meetingNodes = ({ services }: Topology, { nodes }: Inventory): readonly NodeName[] => {
  const voting = new Set(services.flatMap(({ name, quorum }) => (quorum === undefined ? [] : [name])));
  const voters = nodes.filter((node) => node.services.some((service) => voting.has(service)));
  return (voters.length > 0 ? voters : nodes).map(({ name }) => name).toSorted();
};

export const createLeases = (options: LeaseOptions) => {
  const { topology, inventory, clock, self, user } = options;
  const noteNodes = meetingNodes(topology, inventory);
  const ownPrefix = notePrefix(self);
  /** The newest answer of each node. */
  const answers = new Map<NodeName, { readonly atMs: number; readonly notes: readonly Note[] }>();
  /** File names of this console's notes, except those left to expire: their actions are no longer watched. */
  const ownNotes = new Set<string>();
  let noteCount = 0;

  const links = (): readonly Link[] =>
    noteNodes
      .flatMap((node) => options.link(node) ?? [])
      .filter((link) => link.state().state === 'up')
      .slice(0, MAX_NODES);

  const run = (link: Link, command: readonly string[]) => link.run(command, { timeoutMs: ANSWER_TIMEOUT_MS });

  /** Reads the notes of a node, after running `write` if given. Resolves with true if the node has answered. */
  const ask = async (link: Link, write?: readonly string[]): Promise<boolean> => {
    const result = await run(link, listCommand(write));
    if (!result.ok || result.exitCode !== 0) return false;
    answers.set(link.node, {
      atMs: clock.monotonic(),
      notes: readNotes(result.stdout, topology, self.host, clock.now()).filter(
        ({ name }) => !ownNotes.has(name),
      ),
    });
    return true;
  };

  /** Returns the actions that other consoles have announced, from the newest answers of the nodes. */
  const others = (): readonly Action[] => {
    const found = new Map<string, Action>();
    for (const { atMs, notes } of answers.values()) {
      const sinceMs = clock.monotonic() - atMs;
      for (const note of notes) {
        if (isInForce({ ...note, ageMs: note.ageMs + sinceMs })) found.set(note.action.id, note.action);
      }
    }
    return [...found.values()];
  };

  const refresh = async (): Promise<void> => {
    await Promise.all(links().map((link) => ask(link)));
  };

  /**
   * Writes a note for the action `id` to one node, and then to the others if `isFree` still holds after that node's
   * answer. Resolves with undefined if another console was first. Never rejects.
   */
  const take = async (id: string, plan: Plan, isFree: () => boolean): Promise<Lease | undefined> => {
    noteCount += 1;
    const content: NoteContent = { name: `${ownPrefix}${noteCount}`, id, plan, user, host: self.host };
    ownNotes.add(content.name);
    const begunMs = clock.monotonic();
    const write = (): readonly string[] => writeCommand(content, clock.monotonic() - begunMs);
    const written = new Map<Link, Promise<boolean>>();
    const holders = new Set<Link>();
    const writeNote = async (link: Link): Promise<void> => {
      const writing = ask(link, write());
      written.set(link, writing);
      if (await writing) holders.add(link);
    };
    const renewing = setInterval(() => {
      for (const link of holders) written.set(link, ask(link, write()));
    }, RENEW_MS).unref();
    const end = async (isUnfinished: boolean): Promise<void> => {
      clearInterval(renewing);
      if (isUnfinished) {
        ownNotes.delete(content.name);
        // From now on the action is listed among those of others, so the list is refreshed at once.
        await waitAtMost(refresh(), EXTRA_WAIT_MS, undefined, clock);
        return;
      }
      // Nodes that did not answer may have the note all the same, so it is removed there, too.
      const removed = [...written].map(async ([link, writing]) => {
        await writing;
        await run(link, removeCommand(content.name));
      });
      await waitAtMost(Promise.all(removed), EXTRA_WAIT_MS, undefined, clock);
    };

    const [first, ...rest] = links();
    // One node first: if two consoles begin at the same time, that node's answer lets only one of them continue.
    if (first !== undefined) await writeNote(first);
    if (isFree()) {
      await waitAtMost(
        Promise.all(rest.map(writeNote)),
        holders.size > 0 ? EXTRA_WAIT_MS : ANSWER_TIMEOUT_MS,
        undefined,
        clock,
      );
    }
    if (isFree()) return { end };
    await end(false);
    return undefined;
  };

  return { others, refresh, take };
};
