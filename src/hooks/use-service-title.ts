/** Gives the impact view the names that users know services by. */

import { serviceByName } from '../model/topology/graph.ts';
import { useSelector } from './use-store.ts';

/** What is no service, such as the client of a request, is called by its name. */
export const useServiceTitle = (): ((name: string) => string) => {
  const topology = useSelector((state) => state.topology);
  return (name) => serviceByName(topology, name)?.title ?? name.replaceAll('-', ' ');
};
