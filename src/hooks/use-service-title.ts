/** Gives the impact view the names that users know services by. */

import { serviceByName } from '../model/topology/graph.ts';
import { useSelector } from './use-store.ts';

/** Returns a function from a service's name to its title. Any other name is returned with blanks for its hyphens. */
export const useServiceTitle = (): ((name: string) => string) => {
  const topology = useSelector((state) => state.topology);
  return (name) => serviceByName(topology, name)?.title ?? name.replaceAll('-', ' ');
};
