/** Gives components the evaluated cluster. */
import type { Cluster } from '../model/cluster.ts';
import { displayedData } from '../state/state.ts';
import { useSelector } from './use-store.ts';

/** Verdicts, causes and impact as the screen shows them: while paused, those of that moment. */
export const useCluster = (): Cluster => useSelector((state) => displayedData(state).cluster);
