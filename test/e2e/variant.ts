/** Copies the files of a simulated cluster with changes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { DemoCluster } from './demo-cluster.ts';

type Edit = (text: string, directory: string) => string;

export type ClusterFilesCopy = {
  readonly directory: string;
  readonly configFile: string;
  readonly knownHostsFile: string;
  readonly auditFile: string;
  readonly remove: () => void;
};

/** Copies the cluster's plasmatop.yaml, ssh_config and known_hosts, each through its edit. The audit goes to the copy. */
export const copyClusterFiles = (
  cluster: Pick<DemoCluster, 'configFile'>,
  edits: { readonly config?: Edit; readonly ssh?: Edit; readonly knownHosts?: Edit } = {},
): ClusterFilesCopy => {
  const original = dirname(cluster.configFile);
  const directory = mkdtempSync(join(tmpdir(), 'pt-variant-'));
  const moved = (text: string): string =>
    ['ssh_config', 'known_hosts', 'audit.jsonl'].reduce(
      (now, name) => now.replaceAll(join(original, name), join(directory, name)),
      text,
    );
  const copy = (name: string, edit: Edit = (text) => text): string => {
    const file = join(directory, name);
    writeFileSync(file, edit(moved(readFileSync(join(original, name), 'utf8')), directory), { mode: 0o600 });
    return file;
  };
  copy('ssh_config', edits.ssh);
  return {
    directory,
    configFile: copy('plasmatop.yaml', edits.config),
    knownHostsFile: copy('known_hosts', edits.knownHosts),
    auditFile: join(directory, 'audit.jsonl'),
    remove: () => rmSync(directory, { recursive: true, force: true }),
  };
};
