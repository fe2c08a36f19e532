/** Reads the files that a configuration names. All must be as safe from other accounts as the configuration itself. */

import { checkPath, type Owners, readSafeText, type Unsafe } from './safe-file.ts';
import type { Report } from './topology/source.ts';

type Wanted = {
  /** The remedy if it cannot be read. */
  readonly remedy: string;
  readonly maxKib?: number;
  /** Others must not be able to read it. */
  readonly isSecret?: boolean;
  /** It may belong to the account of a service, as the certificates in /etc/etcd do. It can run nothing. */
  readonly isOfService?: boolean;
};

/** `file` is a path as it is written, and `at` its place in the configuration. */
export type NamedFiles = {
  readonly report: Report;
  /** The text of the file; undefined after a problem was reported. */
  readonly read: (file: string, at: readonly string[], wanted: Wanted) => string | undefined;
  /** The absolute path of a program, which need not exist yet. */
  readonly program: (file: string, at: readonly string[]) => string;
  /** The absolute paths of all files that were to be read so far. */
  readonly paths: readonly string[];
};

/** Accounts of people begin here (UID_MIN of login.defs). */
const FIRST_PERSON = 1000;

const withServices = (owners: Owners): Owners =>
  owners === 'any'
    ? owners
    : { ...owners, users: owners.users.union(new Set(Array.from({ length: FIRST_PERSON }).keys())) };

/** `locate` resolves a path; `owners` are those of the configuration. */
export const namedFiles = (locate: (path: string) => string, owners: Owners, report: Report): NamedFiles => {
  const paths: string[] = [];
  const refuse = (file: string, at: readonly string[], { fault, remedy }: Unsafe): void =>
    report(
      at,
      `"${file}" is not used: ${fault}`,
      remedy ?? 'if you trust it, copy it to a folder of your own',
    );
  return {
    report,
    paths,
    read: (file, at, { remedy, maxKib, isSecret, isOfService }) => {
      const path = locate(file);
      paths.push(path);
      const read = readSafeText(path, isOfService ? withServices(owners) : owners, maxKib);
      if ('reason' in read) report(at, `"${file}" cannot be read: ${read.reason}`, remedy);
      else if ('fault' in read) refuse(file, at, read);
      else if (isSecret && !read.isPrivate)
        report(at, `"${file}" can be read by others`, `chmod 600 ${path}`);
      else return read.text;
      return undefined;
    },
    program: (file, at) => {
      const path = locate(file);
      const way = checkPath(path, owners);
      if ('fault' in way) refuse(file, at, way);
      return path;
    },
  };
};
