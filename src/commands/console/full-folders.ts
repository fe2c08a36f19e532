/** Tells the operator at once, and for as long as it lasts, that a folder with the console's own files is full. */

import { dirname } from 'node:path';
import type { App } from '../../app/app.ts';
import { statePath } from '../../config/paths.ts';
import { watchFullFolders } from '../../lib/full-disk.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { CommandContext } from '../command.ts';

/** Sets `fullDisk` in the app's state. Returns the function that stops this. */
export const showFullFolders = ({ config, store }: App, context: CommandContext): (() => void) => {
  /** Each folder that the console writes to, with what fails while it is full. */
  const losses = (): readonly (readonly [folder: string, loss: string])[] => {
    const { audit, record, readOnly, isFleet } = config();
    return [
      ...(readOnly ? [] : [[dirname(audit.file), 'run actions'] as const]),
      ...(record.enabled && !isFleet ? [[record.directory, 'record'] as const] : []),
      [dirname(record.historyFile), 'remember services'],
      [statePath(context, 'clusters'), 'remember services'],
    ];
  };
  const textOf = (folders: readonly string[]): string => {
    const tasks = new Set(losses().flatMap(([folder, loss]) => (folders.includes(folder) ? loss : [])));
    // The path comes last because a narrow terminal cuts off the end of the line.
    const text = `This host's disk is full: plasmatop cannot ${sentenceList([...tasks], 'or')}. Free space in ${folders[0]}`;
    return sanitiseLine(text, 400);
  };
  return watchFullFolders(
    () => losses().map(([folder]) => folder),
    context.clock,
    (folders) => {
      const fullDisk = folders.length === 0 ? undefined : textOf(folders);
      store.dispatch({ kind: 'loaded', data: { fullDisk } });
      if (fullDisk !== undefined) store.dispatch({ kind: 'notice', text: fullDisk, tone: 'bad' });
    },
  );
};
