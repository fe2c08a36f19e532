/** Knows the units of cloud-init, which turn green when they are started again, without repeating what failed. Pure. */

/** From version 24.3 on, this unit does the work of all stages, and has their log. Their units only signal it. */
export const CLOUD_INIT_MAIN = 'cloud-init-main.service';

export const isCloudInit = (unit: string): boolean =>
  /^(?:cloud-init(?:-main|-local|-network)?|cloud-config|cloud-final)\.service$/u.test(unit);

export const CLOUD_INIT_REMEDY = 'run the failed module by hand (cloud-init status --long names it)';
