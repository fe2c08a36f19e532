/** Finds out whether folders hold files that somebody may miss. Neither their names nor their content leave the node. */

import type { Command } from '../collect/parts.ts';
import { scriptCommand } from '../collect/scripts.ts';

/** Every start writes its pid file and its locks anew. Sockets and pipes are no regular files. */
const FIND = `find "$f/" -xdev -type f ! -name pid ! -name '*.pid' ! -name lock ! -name '*.lock' ! -name '*.lck' -print -quit`;

/** Prints one word for each argument. `find` fails on a folder that it cannot read, but may have found a file before. */
const SCRIPT = `for f; do found=$(${FIND} 2>/dev/null); code=$?; if [ -n "$found" ]; then echo files; elif [ $code = 0 ]; then echo empty; else echo unlisted; fi; done`;

const LISTINGS = ['files', 'empty', 'unlisted'] as const;
export type Listing = (typeof LISTINGS)[number];

/** `folders` are absolute paths. */
export const listingCommand = (folders: readonly string[]): Command => scriptCommand(SCRIPT, folders);

/** Returns the listing of each of `count` folders. All are `unlisted` if the answer is missing or incomplete. */
export const parseListings = (lines: readonly string[] | undefined, count: number): readonly Listing[] => {
  const listings = (lines ?? []).flatMap((line) => LISTINGS.find((listing) => listing === line) ?? []);
  return listings.length === count ? listings : Array<Listing>(count).fill('unlisted');
};
