/** Validates unit names before they are used in a command. */

/** The characters that systemd allows in unit names. A leading `-` is excluded, as it would be read as an option. */
export const UNIT_NAME = /^(?!-)[A-Za-z0-9:_.@\\-]+\.(?:service|target|socket|mount|timer)$/u;

/** A full systemd unit name of at most 255 characters that cannot be taken for an option or for shell code. */
export const isUnitName = (name: string): boolean => name.length <= 255 && UNIT_NAME.test(name);
