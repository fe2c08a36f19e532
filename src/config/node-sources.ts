/** Reads the nodes for `init`, from arguments or from a file that lists hosts. Pure. */
import { isIP } from 'node:net';
import type { Problem } from '../model/problem.ts';
import { isNodeName } from './scalars.ts';
import { isAddress } from './topology/names.ts';

export type NamedNode = {
  readonly name: string;
  readonly address?: string;
  /** The name for ssh, where it differs from the address. */
  readonly ssh?: string;
  /** What was found on the node; absent if nobody has looked. */
  readonly services?: readonly string[];
  readonly ports?: ReadonlyMap<number, number>;
  /** Written as a comment beside the node. */
  readonly note?: string;
  /** Where the node was named: "argument 2", or a file and line. */
  readonly from: Place;
};

export type Place = { readonly file: string; readonly line?: number };

const problemAt = ({ file, line }: Place, message: string, remedy: string): Problem => ({
  file,
  line,
  path: '',
  message,
  remedy,
});

/** Parses `node01` or `node02=10.0.0.12`. */
export const nodeOfWord = (word: string, from: Place): NamedNode => {
  const at = word.indexOf('=');
  return at < 0 ? { name: word, from } : { name: word.slice(0, at), address: word.slice(at + 1), from };
};

/** Names in a hosts file that mean the machine itself. */
const OF_THIS_HOST = /^(?:localhost(?:\..*|[46])?|ip6-.*|broadcasthost)$/iu;

export type ListedNodes = {
  readonly nodes: readonly NamedNode[];
  /** Names of the machine itself, which were skipped. */
  readonly left: readonly string[];
  readonly problems: readonly Problem[];
};

/** Parses a list of hosts: `name`, `name address`, or `address name alias…` as in /etc/hosts; `#` begins a comment. */
export const nodesOfList = (text: string, file: string): ListedNodes => {
  const nodes: NamedNode[] = [];
  const left: string[] = [];
  const problems: Problem[] = [];
  text.split(/\r?\n/u).forEach((line, index) => {
    const from = { file, line: index + 1 };
    const [first, second, ...more] = line.replace(/#.*/su, '').trim().split(/\s+/u);
    if (first === undefined || first === '') return;
    if (second !== undefined && isIP(first) !== 0) {
      if (OF_THIS_HOST.test(second)) left.push(second);
      else nodes.push({ name: second, address: first, from });
    } else if (more.length > 0) {
      problems.push(
        problemAt(
          from,
          'has more than a name and an address',
          'write "name address", or "address name alias…"',
        ),
      );
    } else nodes.push({ name: first, address: second, from });
  });
  return { nodes, left, problems };
};

const placeText = ({ file, line }: Place): string => (line === undefined ? file : `${file}:${line}`);

/** Reports invalid names and addresses, and names that occur twice. */
export const nodeProblems = (nodes: readonly NamedNode[]): Problem[] => {
  const first = new Map<string, NamedNode>();
  return nodes.flatMap((node) => {
    const before = first.get(node.name);
    if (before !== undefined) {
      const remedy = `it is also at ${placeText(before.from)}: leave one of them out`;
      return [problemAt(node.from, `node ${node.name} is there twice`, remedy)];
    }
    first.set(node.name, node);
    if (!isNodeName(node.name)) {
      const remedy = 'use letters, digits, "-", "_", "." and ":", starting with a letter or digit';
      return [problemAt(node.from, `"${node.name}" is not a node name`, remedy)];
    }
    const address = node.address ?? node.name;
    if (isAddress(address)) return [];
    const remedy =
      node.address === undefined
        ? `give its address: ${node.name}=10.0.0.12`
        : 'write a host name or an IP address';
    return [problemAt(node.from, `"${address}" is not an address`, remedy)];
  });
};
