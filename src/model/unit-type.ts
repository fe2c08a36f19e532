/** The values of systemd's `Type=`. */

export const UNIT_TYPES = [
  'notify',
  'notify-reload',
  'simple',
  'exec',
  'idle',
  'forking',
  'dbus',
  'oneshot',
] as const;
export type UnitType = (typeof UNIT_TYPES)[number];
