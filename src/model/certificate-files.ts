/** Defines what the files of a node say about the expired certificates that its services present. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const certificateFileSchema = z.object({
  /** The fingerprint of the certificate that is presented. */
  presented: z.string(),
  /** A file with that certificate, or with a later issue of it. The other fields describe what the file has. */
  path: z.string(),
  fingerprint: z.string(),
  notBeforeMs: z.number(),
  notAfterMs: z.number(),
});
export type CertificateFile = Shape<typeof certificateFileSchema>;

/** Only the files that the ssh account may read are known. */
export const certificateFilesSchema = z.array(certificateFileSchema);
