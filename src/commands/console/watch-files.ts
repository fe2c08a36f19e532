/** Reloads the configuration of a running app when its files change. */

import type { App } from '../../app/app.ts';
import type { LoadedConfig, LoadOptions } from '../../config/load.ts';
import { watchFiles } from '../../lib/file-watch.ts';
import { withClusterFlags } from '../../model/text/shell-quote.ts';
import type { EffectHandlers } from '../../state/effects.ts';
import type { Reloaded } from '../../state/state.ts';

/** How often the files are checked. A changed configuration takes effect after two checks. */
const WATCH_MS = 500;

/** Loads the configuration from the file `found`. `discovered` supplies the services if the file describes none. */
export type LoadWith = (found?: string, discovered?: LoadOptions['discovered']) => LoadedConfig;

/** The running source of a console's cluster, with handlers for the effects that this kind of source can answer. */
export type Following = Partial<EffectHandlers<'watch-node' | 'travel'>> & {
  readonly stop: () => void;
};

/** Starts to keep a running app up to date: from its files, Prometheus, a search or a recording. */
export type Follow = (app: App) => Following;

export const followFiles = (app: App, load: (found?: string) => LoadedConfig): Following => {
  const reread = (): Reloaded => app.reload(load(app.config().file));
  // The files may have changed while ssh asked for a password.
  reread();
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
