/** Plays the demo's scenario `web-site`. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { webSiteFiles } from '../../demo/web-site.ts';
import type { CommandContext } from '../command.ts';
import { readConfig } from '../load-config.ts';
import { replay } from './replay.ts';

/** The playback starts this far into the recording, 5 s before the first check fails. */
const SKIP_MS = 58_000;
const HINT = 'A real recording. Try: when it fails, press enter for details, < to go back.';

/**
 * Unpacks the bundled recording into a temporary directory, and replays it with a configuration that replaces the
 * operator's. Resolves with the exit code.
 */
export const replayWebSite = async (
  context: CommandContext,
  speed: number,
  scenarios: readonly string[],
): Promise<number> => {
  const path = await mkdtemp(join(tmpdir(), 'plasmatop-demo-'));
  try {
    for (const [name, contents] of Object.entries(webSiteFiles()))
      await writeFile(join(path, name), contents, 'base64');
    const config = join(path, 'plasmatop.yaml');
    await writeFile(config, 'cluster: demo\nnodes: [localhost]\n', { mode: 0o600 });
    const env = { ...context.env, XDG_STATE_HOME: path };
    const replayContext = { ...context, env, flags: { ...context.flags, config } };
    return await replay({ ...readConfig(replayContext), hint: HINT, scenarios }, replayContext, {
      path,
      speed,
      skipMs: SKIP_MS,
    });
  } finally {
    await rm(path, { recursive: true, force: true });
  }
};
