/** Recognises the units of cloud-init. Restarting them succeeds without rerunning the module that failed. Pure. */

/** From cloud-init 24.3 on, this unit runs all stages and has their log. The units of the stages only signal it. */
export const CLOUD_INIT_MAIN = 'cloud-init-main.service';

export const isCloudInit = (unit: string): boolean =>
  /^(?:cloud-init(?:-main|-local|-network)?|cloud-config|cloud-final)\.service$/u.test(unit);

export const CLOUD_INIT_REMEDY = 'run the failed module by hand (cloud-init status --long names it)';
