/** Reads the lines of a page from the nodes, as the ssh account. To add a page: its kind, its reader here, and its key. */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ReadLine, RemotePageKind, RemotePageRequest } from '../../model/remote-page.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { catCommand, readText, statusCommand } from '../../observe/systemd/read-file.ts';
import { readDifferences } from './differences.ts';
import { readOutput } from './output.ts';
import { readUnitFile } from './unit-file.ts';

type Reader = (
  request: RemotePageRequest,
  cluster: Cluster,
  link: (node: NodeName) => Link | undefined,
) => Promise<readonly ReadLine[]>;

/** The page of a unit that is not watched: what systemd says of it, and its file. */
const readUnit: Reader = async ({ service: unit, node = '' }, _, linkTo) => {
  const link = linkTo(node);
  const read = link
    ? [await readText(link, statusCommand(unit), 3), await readText(link, catCommand({ unit }))]
    : [];
  return read.flatMap((one, at) => [
    { text: at === 0 ? `Status on ${node}` : 'Unit file', as: 'heading' } as const,
    ...('text' in one ? one.text.trimEnd() : one.problem).split('\n').map((text) => ({ text })),
  ]);
};

const READERS: Readonly<Record<RemotePageKind, Reader>> = {
  differences: readDifferences,
  'unit-file': readUnitFile,
  unit: readUnit,
  output: readOutput,
};

/** A page draws all its lines, also those that are out of sight. */
const LINES_MAX = 500;

/** Never rejects. */
export const readPage: Reader = async (request, cluster, link) => {
  const lines = await READERS[request.kind](request, cluster, link).catch(() => [
    { text: 'The answers of the nodes could not be read.' },
  ]);
  const more = lines.length - LINES_MAX;
  return more > 0
    ? [...lines.slice(0, LINES_MAX), { text: `${more} more lines are left out.`, as: 'note' }]
    : lines;
};
