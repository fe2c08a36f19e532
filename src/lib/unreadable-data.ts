/**
 * Collects the stored files that cannot be read. Each reader reports such a file here and goes on without it, so that a
 * damaged file never keeps the operator from seeing the cluster. The running command tells the operator, and fails.
 */

import { channel } from 'node:diagnostics_channel';

/** All that plasmatop stores. `guardsActions`: the safety checks of actions rely on these data. */
export const STORED_DATA = {
  audit: { name: 'the audit log', guardsActions: true },
  history: { name: 'the history of replicas', guardsActions: true },
  services: { name: 'the list of remembered services', guardsActions: true },
  // The id leads to the history, the services and the maintenance of the cluster.
  identity: { name: 'the stored id of a cluster', guardsActions: true },
  rejections: { name: 'the list of rejected requests', guardsActions: false },
  certificates: { name: 'the list of known certificates', guardsActions: false },
  recording: { name: 'the recording', guardsActions: false },
  trust: { name: 'the stored trust of this configuration', guardsActions: false },
} as const;

export type StoredData = keyof typeof STORED_DATA;

export type ReadFault =
  /** `line`: the number of the first invalid line, if the other lines of the file can be used. */
  | { readonly kind: 'damaged'; readonly line?: number }
  | { readonly kind: 'newer' }
  /** `reason`: "permission denied". `remedy` replaces the general one. */
  | { readonly kind: 'inaccessible'; readonly reason: string; readonly remedy?: string }
  /**
   * Another account could change the file's folder, so plasmatop runs without stored state, as on its first run. Nothing
   * is lost, so the operator is told, but no command fails and no action needs the name.
   */
  | { readonly kind: 'unused'; readonly reason: string; readonly remedy: string };

export type UnreadableFile = { readonly data: StoredData; readonly path: string; readonly fault: ReadFault };

const reports = channel('plasmatop:unreadable');

export const reportUnreadable = (data: StoredData, path: string, fault: ReadFault): void =>
  reports.publish({ data, path, fault } satisfies UnreadableFile);

export type UnreadableFiles = Disposable & {
  /** Each file that was reported, once. A file stays listed after its repair, because its data were not loaded. */
  readonly list: () => readonly UnreadableFile[];
  /** The files that are not used on purpose, which `list` leaves out. */
  readonly unused: () => readonly UnreadableFile[];
  /** Takes a file off the list, once its data have been loaded after all. */
  readonly forget: (path: string) => void;
  /** Calls back soon after the files have changed. Returns the function that stops this. */
  readonly subscribe: (listener: () => void) => () => void;
};

/** Collects the reports until it is disposed of. */
export const collectUnreadable = (): UnreadableFiles => {
  const files = new Map<string, UnreadableFile>();
  const listeners = new Set<() => void>();
  // The reader may have been called by a listener, or in the middle of a change of the store.
  const notifySoon = (): void =>
    queueMicrotask(() => {
      for (const listener of listeners) listener();
    });
  const onReport = (message: unknown): void => {
    const file = message as UnreadableFile;
    if (files.has(file.path)) return;
    files.set(file.path, file);
    notifySoon();
  };
  reports.subscribe(onReport);
  return {
    list: () => [...files.values()].filter(({ fault }) => fault.kind !== 'unused'),
    unused: () => [...files.values()].filter(({ fault }) => fault.kind === 'unused'),
    forget: (path) => {
      if (files.delete(path)) notifySoon();
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    [Symbol.dispose]: () => void reports.unsubscribe(onReport),
  };
};
