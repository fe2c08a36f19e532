/** Formats sizes of memory. */
const MIB = 1024 ** 2;

/** "64 MiB", "3.5 GiB" */
export const formatSize = (bytes: number): string =>
  bytes < 1024 * MIB ? `${Math.round(bytes / MIB)} MiB` : `${Number((bytes / MIB / 1024).toFixed(1))} GiB`;
