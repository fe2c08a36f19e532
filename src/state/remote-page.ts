/** Opens the page whose lines are read from the nodes on demand. */

import type { RemotePageKind, RemotePageRequest } from '../model/remote-page.ts';
import { type Outcome, push, withoutEffects } from './outcome.ts';
import { selectedSubject } from './rows.ts';
import { type AppState, frameOf } from './state.ts';
import { stopOf } from './what-if.ts';

/** The selected service or instance, or why nothing can be read. */
const placeToRead = (state: AppState) => {
  if (state.mode.source === 'past') return 'the files of the nodes are not recorded';
  const place = stopOf(state, selectedSubject(state));
  return place === undefined || place.kind === 'node' ? 'choose a service first' : place;
};

export const needsPlaceToRead = (state: AppState): true | string => {
  const place = placeToRead(state);
  return typeof place === 'string' ? place : true;
};

export const openRemotePage = (state: AppState, kind: RemotePageKind): Outcome => {
  const place = placeToRead(state);
  if (typeof place === 'string') return withoutEffects(state);
  const request = { kind, service: place.service, node: place.kind === 'instance' ? place.node : undefined };
  return showRemotePage(state, request);
};

export const showRemotePage = (state: AppState, request: RemotePageRequest): Outcome => ({
  state: { ...push(state, frameOf('remote-page', selectedSubject(state))), remotePage: { request } },
  effects: [{ kind: 'read-remote-page', request }],
});

/** False once its page is closed or replaced. */
export const isRemotePageOpen = ({ remotePage, ui }: AppState, request: RemotePageRequest): boolean =>
  remotePage?.request === request && ui.stack.some(({ view }) => view === 'remote-page');
