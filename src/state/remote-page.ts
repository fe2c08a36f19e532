/** Opens the page whose lines are read from the nodes on demand. */

import type { RemotePageRequest } from '../model/remote-page.ts';
import { type Outcome, pushView } from './outcome.ts';
import { selectedSubject } from './rows.ts';
import { type AppState, frameOf } from './state.ts';
import { stopOf } from './what-if.ts';

/** The selected service or instance, or why nothing can be read. */
export const remotePageSubject = (state: AppState) => {
  if (state.mode.source === 'past') return 'the files of the nodes are not recorded';
  const subject = stopOf(state, selectedSubject(state));
  if (subject === undefined || subject.kind === 'node') return 'choose a service first';
  return { service: subject.service, node: subject.kind === 'instance' ? subject.node : undefined };
};

/** Opens the page without any lines. */
export const withRemotePage = (state: AppState, request: RemotePageRequest): AppState => ({
  ...pushView(state, frameOf('remote-page', selectedSubject(state))),
  remotePage: { request },
});

export const showRemotePage = (state: AppState, request: RemotePageRequest): Outcome => ({
  state: withRemotePage(state, request),
  effects: [{ kind: 'read-remote-page', request }],
});

/** Returns false once the page for this request has been closed or replaced. */
export const isRemotePageOpen = ({ remotePage, ui }: AppState, request: RemotePageRequest): boolean =>
  remotePage?.request === request && ui.stack.some(({ view }) => view === 'remote-page');

/** The text of the open page; only its data, if it has any. */
export const remotePageText = ({ remotePage }: AppState): string | undefined => {
  const lines = remotePage?.lines ?? [];
  const dataLines = lines.filter(({ isData }) => isData);
  const shownLines = dataLines.length > 0 ? dataLines : lines;
  return shownLines.length === 0 ? undefined : shownLines.map(({ text }) => `${text}\n`).join('');
};
