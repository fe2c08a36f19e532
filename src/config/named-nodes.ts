/** The nodes that the command line names: by `--nodes`, by `--inventory`, or this host. */
import { resolve } from 'node:path';
import { THIS_HOST } from '../model/inventory.ts';
import type { Problem } from '../model/problem.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { readAnsible } from './ansible.ts';
import type { Environment } from './paths.ts';
import { expandList, NodesFault } from './ranges.ts';
import { isNodeName } from './scalars.ts';
import type { NodeEntry } from './schema.ts';

export type NodeFlags = {
  /** `--nodes a,b,c`: watch only these nodes. Names that are not in the file are used as addresses. */
  readonly nodes?: string;
  /** `--inventory`: a file or folder of Ansible. Its hosts are watched, unless `nodes` chooses. */
  readonly inventoryFile?: string;
  /** The name of the host that the console runs on. */
  readonly hostName?: string;
};

export type NamedNodes = {
  /** The nodes and tags to watch; undefined if the flags name none. */
  readonly words?: readonly string[];
  /** What the flags tell about nodes besides their names. */
  readonly entries: readonly NodeEntry[];
  /** The files and folders of the inventory, and what was passed over there. */
  readonly files?: readonly string[];
  readonly notes?: readonly Problem[];
};

export const namedNodes = (options: NodeFlags & Environment): NamedNodes | Problem => {
  const { nodes, inventoryFile, hostName = '', cwd } = options;
  const file = inventoryFile === undefined ? undefined : resolve(cwd, inventoryFile);
  let source = '--nodes';
  const problemOf = ({ file = source, line, message, remedy }: NodesFault): Problem => {
    return { file, ...(line && { line }), path: '', message: sanitiseLine(message, 300), remedy };
  };
  try {
    const typed = nodes === undefined ? undefined : expandList(nodes);
    source = file ?? source;
    const {
      entries: listed = [],
      files,
      notes,
    } = file === undefined ? {} : readAnsible(file, options, typed);
    const [short = ''] = hostName.split('.');
    const here = { name: isNodeName(short) ? short : 'localhost', address: '127.0.0.1', ssh: THIS_HOST };
    const words = typed?.map((word) => (word === THIS_HOST ? here.name : word));
    return {
      words: words ?? (file === undefined ? undefined : listed.map(({ name }) => name)),
      entries: typed?.includes(THIS_HOST) ? withEntries(listed, [here]) : listed,
      files,
      notes: notes?.map(problemOf),
    };
  } catch (error) {
    if (!(error instanceof NodesFault)) throw error;
    return problemOf(error);
  }
};

/** Adds `more` to the entries. A node in both keeps its `own` settings, and has the tags of both. */
export const withEntries = (own: readonly NodeEntry[], more: readonly NodeEntry[]): readonly NodeEntry[] => {
  const rest = new Map(more.map((entry) => [entry.name, entry]));
  const merged = own.map((entry) => {
    const other = rest.get(entry.name);
    rest.delete(entry.name);
    return {
      ...other,
      ...entry,
      ...(other?.tags && { tags: [...new Set([...(entry.tags ?? []), ...other.tags])] }),
    };
  });
  return [...merged, ...rest.values()];
};
