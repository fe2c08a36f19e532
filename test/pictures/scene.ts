/** Opens the console for a picture: in full colour, on the demo's world, in virtual time. */
import { type ClusterOptions, type ProgramOptions, simulate } from '../sim/harness/simulated.ts';

export const openScene = async (options: ClusterOptions & ProgramOptions) => {
  // A recording is compressed in another thread, and depends on the free space of the disk.
  const simulation = simulate({ ...options, config: { recordHours: 0, ...options.config } });
  const env = { TERM: 'xterm-256color', COLORTERM: 'truecolor' };
  return { ...simulation, screen: await simulation.open([], { ...options, env }) };
};
