/** Reloads the configuration of a running app when its files change. */

import { lstatSync, statSync } from 'node:fs';
import type { App } from '../../app/app.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { LoadOptions } from '../../config/load-inputs.ts';
import { watchFiles } from '../../lib/file-watch.ts';
import { tryRead } from '../../lib/try-read.ts';
import { withClusterFlags } from '../../model/text/shell-quote.ts';
import { SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';
import type { EffectHandlers } from '../../state/effects.ts';
import type { ReloadResult } from '../../state/state.ts';

/** How often the files are checked. A changed configuration takes effect after two checks. */
const WATCH_MS = 500;

/**
 * Loads the configuration from the file `configFile`. `discovered` supplies the services if the file describes none.
 */
export type ConfigLoader = (configFile?: string, discovered?: LoadOptions['discovered']) => LoadedConfig;

/** The running source of a console's cluster, with handlers for the effects that this kind of source can answer. */
export type AppUpdater = Partial<EffectHandlers<'watch-node' | 'travel'>> & {
  readonly stop: () => void;
};

/** Starts to keep a running app up to date: from its files, Prometheus, a search or a recording. */
export type StartUpdater = (app: App) => AppUpdater;

/** Some file systems round the times of files down to two seconds. */
const TIME_PRECISION_MS = 2000;

const mayHaveChangedSinceStart = (file: string): boolean => {
  const changedMs = tryRead(() => Math.max(statSync(file).ctimeMs, lstatSync(file).ctimeMs));
  return !changedMs.ok || changedMs.value >= performance.timeOrigin - TIME_PRECISION_MS;
};

/** Reloads the app's configuration with `load` whenever one of its files changes, until `stop` is called. */
export const followFiles = (app: App, load: (configFile?: string) => LoadedConfig): AppUpdater => {
  const reread = (): ReloadResult => app.reload(load(app.config().file));
  // The files may have changed while ssh asked for a password. A large inventory is slow to read a second time.
  const isLarge = app.config().inventory.nodes.length > SMALL_CLUSTER_NODES;
  if (!isLarge || app.config().files.some(mayHaveChangedSinceStart)) reread();
  const { notes, clusterFlags } = app.config();
  const text = withClusterFlags('part of the inventory was skipped; see plasmatop doctor', clusterFlags);
  if (notes?.length) app.store.dispatch({ kind: 'notice', tone: 'bad', text });
  const stop = watchFiles({
    files: () => app.config().files,
    everyMs: WATCH_MS,
    onChange: reread,
    // The mistake may be corrected in a file that only the bad configuration names.
    isUnsettled: () => app.store.getState().config?.kind === 'bad',
  });
  return { stop };
};
