import type { Readable } from 'node:stream';

import { BUILD_OPTIONS_BYTES_MAX, BUILD_UPLOAD_BYTES_MAX } from '@skep/contract';
import { SwarmError, formatBytes, tryParseJson } from '@skep/kernel';
import { BuildOptions } from '@skep/model';

import { shapeProblem } from '../../request/json-shape.ts';
import { validateValue } from '../../request/validate.ts';

const NEWLINE = 0x0a;

/** Destroying the request would close the connection before an error is sent. */
const chunksOf = (body: Readable): AsyncIterable<Buffer> => body.iterator({ destroyOnReturn: false });

/** Reads the first line of a build request, and leaves the archives unread. @throws SwarmError for invalid options. */
export async function readBuildOptions(body: Readable): Promise<BuildOptions> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunksOf(body)) {
    const end = chunk.indexOf(NEWLINE);
    parts.push(end < 0 ? chunk : chunk.subarray(0, end));
    bytes += end < 0 ? chunk.length : end;
    if (end >= 0 || bytes > BUILD_OPTIONS_BYTES_MAX) {
      body.unshift(chunk.subarray(end + 1));
      break;
    }
  }
  if (bytes > BUILD_OPTIONS_BYTES_MAX) {
    throw new SwarmError(
      'too_large',
      `the options of the build, including its secrets, are larger than ${formatBytes(BUILD_OPTIONS_BYTES_MAX)}; pass fewer or smaller secrets`,
    );
  }
  const line = Buffer.concat(parts);
  const options = shapeProblem(line) === undefined ? tryParseJson(line.toString()) : undefined;
  if (options === undefined) {
    throw new SwarmError(
      'invalid_argument',
      'the request body must start with one line of JSON, such as {"tags":["shop:2"]}, followed by the tar archive',
    );
  }
  return validateValue(BuildOptions, options);
}

/** Yields the archives of a request. @throws SwarmError `too_large`, or `cancelled` if the client disconnects. */
export async function* readUpload(body: Readable, bytesMax = BUILD_UPLOAD_BYTES_MAX): AsyncGenerator<Buffer> {
  let bytes = 0;
  try {
    for await (const chunk of chunksOf(body)) {
      bytes += chunk.length;
      if (bytes > bytesMax) {
        break;
      }
      yield chunk;
    }
  } catch (cause: unknown) {
    throw new SwarmError('cancelled', 'the client disconnected during the upload', { cause });
  }
  if (bytes > bytesMax) {
    throw new SwarmError(
      'too_large',
      `the upload is larger than ${formatBytes(bytesMax)}; exclude files with .dockerignore, or push the image to a registry`,
    );
  }
}
