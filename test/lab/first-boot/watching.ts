/** Opens consoles that know only the names of the nodes, and reads what they have learned from their state folders. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { memorySchema } from '../../../src/discovery/memory.ts';
import type { Moment } from '../../../src/history/recording/moment.ts';
import { openRecording } from '../../../src/history/recording/reader.ts';
import type { Service } from '../../../src/model/topology.ts';
import type { ProcessSession } from '../../e2e/driver.ts';
import { operatorWithoutConfig, temporaryDirectory } from '../hosts.ts';
import { LAB_TIMEOUT_MS, labDirectory } from '../script.ts';

/** The options for awaiting a boot. It consists of many starts, each of which may take as long as a command. */
export const BOOT_WAIT = { timeout: 3 * LAB_TIMEOUT_MS, interval: 2000 };

export type WatchingConsole = {
  readonly session: ProcessSession;
  /** Yields each moment that the console has recorded so far. */
  readonly moments: () => AsyncGenerator<Moment, void>;
  /** Returns the topology on the screen and the one in the saved state, without the times at which they were seen. */
  readonly discoveredTopology: () => Promise<unknown>;
};

const withoutTimes = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (key, item) => (key === 'seenMs' ? undefined : item)));

const sortedByText = <T>(items: readonly T[]): readonly T[] =>
  items.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));

/** A brief connection gives a dependency if a sample finds it open, and a possible one if it finds it closed. */
const withAllNeeds = ({ needs, mayNeed = [], ...service }: Service) => ({
  ...service,
  needs: [...needs, ...mayNeed].toSorted(),
});

/** Opens a console with an empty state folder, on a host that trusts the lab's certificate authority. */
export const openWithNodeNames = async (): Promise<WatchingConsole> => {
  const directory = temporaryDirectory();
  const env = { NODE_EXTRA_CA_CERTS: join(labDirectory(), 'pki', 'ca.crt') };
  const session = await operatorWithoutConfig(undefined, directory, env).open(120, 40);
  const filesLike = (pattern: string) => globSync(join(directory, 'plasmatop', pattern));
  const recording = () => openRecording(filesLike('recordings/*/*.gz'));
  return {
    session,
    moments: async function* () {
      yield* (await recording()).moments();
    },
    discoveredTopology: async () => {
      const { topology, inventory } = (await (await recording()).at(Date.now())) ?? {};
      // Nothing is saved for PlasmaCloud, whose topology is built in.
      const saved = filesLike('clusters/*.json').map((file) =>
        memorySchema.parse(JSON.parse(readFileSync(file, 'utf8'))),
      );
      return withoutTimes({
        topology: {
          ...topology,
          services: topology?.services.map(withAllNeeds),
          entryPoints: sortedByText(topology?.entryPoints ?? []),
        },
        nodes: inventory?.nodes.map(({ name, services, ports }) => ({ name, services, ports: [...ports] })),
        saved: saved.map(({ services, ports = [] }) => ({
          // Whether a brief connection is sampled is a matter of chance. The topology has the dependencies and the
          // entry points that result.
          services: services.map((service) => ({ ...service, needs: undefined })),
          ports: sortedByText(ports.map((port) => ({ ...port, isCalled: undefined }))),
        })),
      });
    },
  };
};
