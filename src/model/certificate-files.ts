/** Defines what the files of a node say about the expired certificates that its services present. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const certificateFileSchema = z.object({
  /** The fingerprint of the certificate that is presented. */
  fingerprint: z.string(),
  /** A file with that certificate, or with one for the same names. */
  path: z.string(),
  /** The file has the very certificate that is presented. */
  isSame: z.boolean(),
  notBeforeMs: z.number(),
  notAfterMs: z.number(),
});
export type CertificateFile = Shape<typeof certificateFileSchema>;

/** Only the files that the ssh account may read are known. */
export const certificateFilesSchema = z.array(certificateFileSchema);
