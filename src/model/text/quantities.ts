/** Formats sizes, shares and rates for display, always with a short unit. */

/** Percent of one core: `0.3 %`, `140 %`. */
export const formatCpu = (percent: number): string => `${percent.toFixed(percent < 9.95 ? 1 : 0)} %`;

const MIB = 1024 ** 2;

/** "300 KiB", "64 MiB", "3.5 GiB" */
export const formatSize = (bytes: number): string => {
  if (bytes < MIB) return `${Math.round(bytes / 1024)} KiB`;
  return bytes < 1024 * MIB
    ? `${Math.round(bytes / MIB)} MiB`
    : `${Number((bytes / MIB / 1024).toFixed(bytes < 100 * 1024 * MIB ? 1 : 0))} GiB`;
};

/** A share from 0 to 1 in whole percent: "48 %". Only exactly 0 is "0 %". */
export const formatShare = (share: number): string =>
  share > 0 && share < 0.005 ? '<1 %' : `${Math.round(100 * share)} %`;

/** A number of events per second: "0.4", "12", "4800". */
export const formatRate = (perSecond: number): string => perSecond.toFixed(perSecond < 9.95 ? 1 : 0);
