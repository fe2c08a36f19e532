/** Describes software that many clusters run: how its health is asked, whether it votes, and what its loss means. */
import type { z } from 'zod';
import type { quorumSchema, WrittenCheck } from '../schema.ts';

export type KnownSoftware = {
  /** Names of its units without instance and type: `patroni` also stands for `patroni@15-main.service`. */
  readonly units: readonly string[];
  /** The names of its server programs, by which it is known in units that somebody has named otherwise. */
  readonly programs?: readonly string[];
  readonly title: string;
  readonly purpose: string;
  /** How long a start usually takes: `5s`. */
  readonly start?: string;
  /**
   * The health checks, in the shape of a topology file. `port` is the program's default. On a node, each check that is
   * answered as expected is used, on whatever port the program listens; otherwise its ports are only connected to.
   * Of several with the same id, the first that is answered is used. Without a check, nothing is asked: the program has
   * no port, a new one after each start, or takes a check for an attack.
   */
  readonly checks: readonly WrittenCheck[];
  /** How an operator makes the program answer a check that it does not answer by default, by the id of the check. */
  readonly unanswered?: Readonly<Record<string, string>>;
  /** Without the name of a check, because a node may not answer that one: then the healthy members count. */
  readonly quorum?: Omit<z.input<typeof quorumSchema>, 'check'>;
  /**
   * Instead of `quorum`, if only some installations vote: those that answer the check, or its other `path`, with the value
   * `equals` in `field`. Without `equals`, only the others have the field.
   */
  readonly votesIf?: {
    readonly check: string;
    readonly path?: string;
    readonly field: string;
    readonly equals?: string;
    readonly quorum: NonNullable<KnownSoftware['quorum']>;
  };
  /**
   * How a member tells to which group it belongs, where several run as the same unit: by a field in the answer to one of
   * its checks, or by a page that lists the members of its group. It must stay the same while the network is cut.
   */
  readonly group?:
    | { readonly check: string; readonly field: string }
    | { readonly port: number; readonly path: string; readonly member: RegExp };
  /** What users notice when it works nowhere: "Nobody can log in". */
  readonly loss?: string;
  /** Programs that use it go on without it, only worse. */
  readonly isCache?: true;
  /** What users notice when it runs without the services that it needs: "PostgreSQL is read-only". */
  readonly cutOff?: string;
  /** It connects to other services only to observe them: it needs none of them. */
  readonly observes?: true;
  /** It passes requests on, and checks its servers with connections that are open for moments only. */
  readonly balances?: true;
};

/** `redis-server@cart.service` → `redis-server`. */
const baseName = (unit: string): string => unit.replace(/(?:@.{0,255})?\.[a-z]+$/u, '');

/** The software that runs as this unit. */
export const softwareIn = (known: readonly KnownSoftware[], unit: string): KnownSoftware | undefined =>
  known.find(({ units }) => units.includes(baseName(unit)));
