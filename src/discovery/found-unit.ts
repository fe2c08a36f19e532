/** Defines what discovery knows about one unit of a node. The values come from `systemctl show`. */

import type { ManagerName } from '../model/observation.ts';
import type { ServerConfiguration, SiteConfiguration } from '../observe/servers/types.ts';
import type { HostPort } from '../observe/sockets/sockets.ts';
import type { DockerCommand } from './docker-commands.ts';

export type Listener = HostPort & { readonly unit: string; readonly protocol: 'tcp' | 'udp' };

export type FoundUnit = {
  readonly unit: string;
  readonly description: string;
  readonly type?: string;
  /** `loaded`, `not-found`, `masked` … */
  readonly load: string;
  readonly active: string;
  /** The `UnitFileState`: `enabled`, `disabled`, `static` … */
  readonly unitFile: string;
  /** The cluster manager that has installed a drop-in for the unit. */
  readonly manager?: ManagerName;
  /** The unit has run since the host was booted, and may run now. */
  readonly hasRun: boolean;
  /** When the unit last became active, in µs since the boot. A restart changes the value. */
  readonly readyUs?: number;
  /** The unit stays active after its process has ended, unless that fails. */
  readonly remains: boolean;
  /** The process ended by itself, soon and without an error: the unit has done its work, whatever its type is. */
  readonly isDone: boolean;
  /** The path of its unit file. */
  readonly file: string;
  /** The process still runs, but the unit file was deleted, so systemd reports none of the unit's settings. */
  readonly runsWithoutFile?: true;
  /** The files of systemd's own units are in `/etc`, too, as on NixOS. */
  readonly areAllInEtc?: true;
  /** The unit is activated by D-Bus and not by a target, so it may exit when it is idle. */
  readonly isOnDemand?: true;
  /** No unit requires or wants this unit, except possibly graphical.target. */
  readonly isUnwanted?: true;
  /** The units that want or require this one. */
  readonly wantedBy: readonly string[];
  /** The boot starts the unit, directly or through others. `servicesAmong` sets this. */
  readonly isPulledIn?: true;
  /** The node has booted recently, and the unit is queued or starting for the first time since. */
  readonly isStartingAtBoot?: true;
  /** The unit was last read within three minutes of its start. */
  readonly hasJustStarted?: true | undefined;
  /** systemd has started, queued or skipped the unit in this boot, or has cancelled it because a requirement failed. */
  readonly wasRequested?: true;
  /** The unit has `ExecStop=`, or is active and has processes. */
  readonly hasSomethingToStop?: true;
  /**
   * The source from which a generator made the unit file: the description of a container, a script of `/etc/init.d`.
   */
  readonly source: string;
  /** The name of the program that it starts: `etcd`. */
  readonly program: string;
  /** The unit's data folder, guessed from the owners of the folders in `/var/lib`. */
  readonly dataFolder?: string;
  /** Absent if the syntax of its configuration is not known, or the configuration was not read. */
  readonly configuration?: SiteConfiguration & Pick<ServerConfiguration, 'listeners' | 'upstreamGroups'>;
  readonly isTransient: boolean;
  /** The timers, sockets and paths that start it. */
  readonly triggers: readonly string[];
  /** systemd did not start it, because a `Condition…=` says that it has no work here. */
  readonly isSkipped: boolean;
  readonly requires: readonly string[];
  readonly wants: readonly string[];
  readonly after: readonly string[];
  /** The units and containers that it needs on its node: by `depends_on`, or because it runs them. */
  readonly dependsOn?: readonly string[];
  /** The name of its service, where that does not follow from the name of the unit. */
  readonly serviceName?: string;
  /** Set for a container. `folder` is that of its Compose project, and `listeners` are its published ports. */
  readonly container?: {
    readonly scope: string;
    readonly project: string | undefined;
    readonly folder: string | undefined;
    readonly listeners: readonly Listener[];
    readonly hasHealthCheck: boolean;
  };
  /** The containers that its command names. `composeProject` is set only where the account may use Docker. */
  readonly docker?: DockerCommand | undefined;
  readonly composeProject?: string;
  /** The unit is Docker's daemon, and the account may use it. */
  readonly isUsableDocker?: true;
  /** How long its last start took, ms; undefined for units that are active at once. */
  readonly startMs?: number;
};
