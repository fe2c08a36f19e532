/**
 * Announces this console's disruptive actions to consoles on other hosts and accounts, and reads their announcements.
 * An announcement is a note (a symbolic link) on nodes that all consoles reach. A note is a lease: it is renewed while
 * the action runs, and expires soon after its console has died.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Action, Plan } from '../../model/action.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import type { Topology } from '../../model/topology.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import { waitAtMost } from '../../observe/ssh/wait.ts';
import type { Writer } from '../audit/records.ts';
import {
  isInForce,
  LEASE_MS,
  type LeaseNote,
  listCommand,
  type NoteContent,
  notePrefix,
  readNotes,
  removeCommand,
  writeCommand,
} from './lease-notes.ts';

export type LeaseOptions = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly connection: (node: NodeName) => SshConnection | undefined;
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
const COMMAND_TIMEOUT_MS = 5000;
/** Longest wait for the other nodes once one has the note: they only matter to consoles that do not reach that one. */
const EXTRA_WAIT_MS = 1500;
const RENEW_MS = LEASE_MS / 3;

/** The nodes that carry the notes: those with voting services, sorted so that all consoles use the same ones. */
const noteNodesOf = ({ services }: Topology, { nodes }: Inventory): readonly NodeName[] => {
  const votingServices = new Set(
    services.flatMap(({ name, quorum }) => (quorum === undefined ? [] : [name])),
  );
  const voters = nodes.filter((node) => node.services.some((service) => votingServices.has(service)));
  return (voters.length > 0 ? voters : nodes).map(({ name }) => name).toSorted();
};

export const createLeases = (options: LeaseOptions) => {
  const { topology, inventory, clock, self, user } = options;
  const noteNodes = noteNodesOf(topology, inventory);
  const localPrefix = notePrefix(self);
  /** The newest response of each node. */
  const notesByNode = new Map<NodeName, { readonly atMs: number; readonly notes: readonly LeaseNote[] }>();
  /** File names of this console's notes, except those left to expire: their actions are no longer watched. */
  const localNotes = new Set<string>();
  let noteCount = 0;

  const connections = (): readonly SshConnection[] =>
    noteNodes
      .flatMap((node) => options.connection(node) ?? [])
      .filter((connection) => connection.state().state === 'up')
      .slice(0, MAX_NODES);

  const run = (connection: SshConnection, command: readonly string[]) =>
    connection.run(command, { timeoutMs: COMMAND_TIMEOUT_MS });

  /** Reads the notes of a node, after running `write` if given. Resolves with true if the node has answered. */
  const fetchNotes = async (connection: SshConnection, write?: readonly string[]): Promise<boolean> => {
    const result = await run(connection, listCommand(write));
    if (!result.ok || result.exitCode !== 0) return false;
    notesByNode.set(connection.node, {
      atMs: clock.monotonic(),
      notes: readNotes(result.stdout, topology, self.host, clock.now()).filter(
        ({ name }) => !localNotes.has(name),
      ),
    });
    return true;
  };

  /** Returns the actions that other consoles have announced, from the newest responses of the nodes. */
  const others = (): readonly Action[] => {
    const actionsById = new Map<string, Action>();
    for (const { atMs, notes } of notesByNode.values()) {
      const elapsedMs = clock.monotonic() - atMs;
      for (const note of notes) {
        if (isInForce({ ...note, ageMs: note.ageMs + elapsedMs }))
          actionsById.set(note.action.id, note.action);
      }
    }
    return [...actionsById.values()];
  };

  const refresh = async (): Promise<void> => {
    await Promise.all(connections().map((connection) => fetchNotes(connection)));
  };

  /**
   * Writes a note for the action `id` to one node, and then to the others if `isFree` still holds after that node's
   * answer. Resolves with undefined if another console was first. Never rejects.
   */
  const take = async (id: string, plan: Plan, isFree: () => boolean): Promise<Lease | undefined> => {
    noteCount += 1;
    const content: NoteContent = { name: `${localPrefix}${noteCount}`, id, plan, user, host: self.host };
    localNotes.add(content.name);
    const startedAtMs = clock.monotonic();
    const noteCommand = (): readonly string[] => writeCommand(content, clock.monotonic() - startedAtMs);
    /** The newest write on each connection, which must end before the note is removed there. */
    const lastWrites = new Map<SshConnection, Promise<boolean>>();
    /** The connections whose nodes have confirmed the note. Only their notes are renewed. */
    const holders = new Set<SshConnection>();
    const writeNote = async (connection: SshConnection): Promise<void> => {
      const pendingWrite = fetchNotes(connection, noteCommand());
      lastWrites.set(connection, pendingWrite);
      if (await pendingWrite) holders.add(connection);
    };
    const renewalTimer = setInterval(() => {
      for (const connection of holders) lastWrites.set(connection, fetchNotes(connection, noteCommand()));
    }, RENEW_MS).unref();
    const end = async (isUnfinished: boolean): Promise<void> => {
      clearInterval(renewalTimer);
      if (isUnfinished) {
        localNotes.delete(content.name);
        // From now on the action is listed among those of others, so the list is refreshed at once.
        await waitAtMost(refresh(), EXTRA_WAIT_MS, undefined, clock);
        return;
      }
      // Nodes that did not answer may have the note all the same, so it is removed there, too.
      const removals = [...lastWrites].map(async ([connection, pendingWrite]) => {
        await pendingWrite;
        await run(connection, removeCommand(content.name));
      });
      await waitAtMost(Promise.all(removals), EXTRA_WAIT_MS, undefined, clock);
    };

    const [firstConnection, ...otherConnections] = connections();
    // One node first: if two consoles begin at the same time, that node's response lets only one of them continue.
    if (firstConnection !== undefined) await writeNote(firstConnection);
    if (isFree()) {
      await waitAtMost(
        Promise.all(otherConnections.map(writeNote)),
        holders.size > 0 ? EXTRA_WAIT_MS : COMMAND_TIMEOUT_MS,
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
