/** Identifies a certificate by its content, not by the names that it claims. Pure. */
import type { Certificate } from '../../model/observation.ts';

/** Equal for the same certificate wherever it is seen; undefined when only its names are known. */
export const certificateKey = ({ fingerprint, serial, issuer }: Certificate): string | undefined =>
  fingerprint ?? (serial === undefined ? undefined : `${serial} ${issuer}`);

/** The names that the certificate is valid for: those that it lists, or else its common name. */
export const certificateNames = ({ names, subject }: Certificate): readonly string[] => {
  if (names.length > 0) return names;
  const common = /^CN=([^,]+)/u.exec(subject)?.[1];
  return common === undefined ? [] : [common];
};
