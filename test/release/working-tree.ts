/** Makes a git repository of the working tree, with its uncommitted changes. The checkout is only read. */
import { execa } from 'execa';
import { repository } from '../e2e/driver.ts';

const SETTINGS = {
  'user.name': 'test',
  'user.email': 'test@example.org',
  'commit.gpgSign': 'false',
  // Compression would take most of the time of each clone.
  'core.compression': '0',
  'pack.window': '0',
  'gc.auto': '0',
};

/** Writes a bare repository with one commit into the new `folder`. The fixtures would only slow down each clone. */
export const commitWorkingTree = async (folder: string): Promise<void> => {
  await execa('git', ['init', '--bare', folder]);
  const git = (...args: readonly string[]) => execa('git', ['--git-dir', folder, ...args]);
  for (const [name, value] of Object.entries(SETTINGS)) await git('config', name, value);
  await git('--work-tree', repository, 'add', '--all', '--', ':/', ':/!test/fixtures');
  await git('--work-tree', repository, 'commit', '--no-verify', '--message', 'The working tree');
};
