/** Opens real ssh connections for the running test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../src/lib/clock.ts';
import type { LinkState } from '../../src/model/observation.ts';
import { createLinks, type Links } from '../../src/observe/ssh/control.ts';
import type { Link } from '../../src/observe/ssh/types.ts';

/** All of these nodes are the host `node01` of the ssh_config. `link` is that of the first; `states` are those of all. */
export const linksTo = (
  configFile: string,
  names = ['node01'],
  connectTimeoutMs = 10_000,
): {
  readonly links: Links;
  readonly link: Link;
  readonly runtimeDir: string;
  readonly states: readonly LinkState[];
} => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  const states: LinkState[] = [];
  const links = createLinks({
    nodes: names.map((name) => ({ name, target: 'node01' })),
    ssh: { configFile, options: [], connectTimeoutMs, maxChannels: 4 },
    runtimeDir,
    clock: systemClock,
    onState: (_node, state) => states.push(state),
  });
  onTestFinished(async () => {
    await links.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  const link = links.link(names[0] ?? '');
  if (link === undefined) throw new Error('no link');
  return { links, link, runtimeDir, states };
};
