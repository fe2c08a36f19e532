/** Gives the app the size of the terminal, and what follows from it. */

import { useWindowSize } from 'ink';
import { useLayoutEffect, useMemo } from 'react';
import { activeMaintenance } from '../model/maintenance.ts';
import { withBodySize } from '../state/outcome.ts';
import { type AppState, isPage, shown, topFrame } from '../state/state.ts';
import { bodySizeOf, type Frame, frameFor } from './screen/layout.ts';
import { useSelector, useStore } from './use-store.ts';

/** For so long after a recovery the header keeps its height, so that a service that flaps does not move the rows. */
const SNAPSHOT_MAX_AGE_MS = 30_000;

const isOutageShown = (state: AppState): boolean => {
  // A page or a confirmation needs the rows more.
  if (state.ui.dialog !== undefined || isPage(topFrame(state.ui).view)) return false;
  const { cluster, events, nowMs } = shown(state);
  const last = events.find(({ subject }) => subject.kind === 'cluster');
  const hasJustEnded =
    (last?.from === 'down' || last?.from === 'degraded') && nowMs - last.atMs < SNAPSHOT_MAX_AGE_MS;
  // Hosts that were off a moment ago do not flap, and their boot needs the rows.
  return (
    cluster.headline.causes !== undefined ||
    cluster.warnings.length > 0 ||
    activeMaintenance(cluster).length > 0 ||
    (hasJustEnded && topFrame(state.ui).view !== 'first-boot')
  );
};

/** The layout for the terminal's size. The store gets the size, too: paging and unfolding depend on the size. */
export const useFrame = (): Frame => {
  const { dispatch } = useStore();
  const { columns, rows } = useWindowSize();
  const isOutage = useSelector(isOutageShown);
  const frame = useMemo(() => frameFor({ columns, rows }, isOutage), [columns, rows, isOutage]);
  const isKnown = useSelector((state) => withBodySize(state, bodySizeOf(frame)) === state);
  useLayoutEffect(() => {
    if (!isKnown) dispatch({ kind: 'resized', ...bodySizeOf(frame) });
  }, [dispatch, frame, isKnown]);
  return frame;
};
