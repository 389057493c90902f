import { CONTROL, sendFiles, type Exporter, type GrpcRequest, type SolveRequest } from '@skep/buildkit';
import { readXattrs } from '@skep/oci/confined';

import type { EngineApi } from '../../engine/api/engine-api.ts';
import type { BuildRun } from './build-run.ts';
import type { ClientSession } from './client-session.ts';
import { IMAGE_TYPES, checkExporter, imageNamesOf, pushFormatOf } from './exporter-options.ts';

const CHUNK_BYTES = 32 * 1024;

export interface ExportRequest {
  readonly engine: Pick<EngineApi, 'builds' | 'images'>;
  readonly run: BuildRun;
  readonly imageId: string;
  readonly exporters: readonly Exporter[];
  readonly session: () => Promise<ClientSession>;
}

/** Returns the validated exporters of a request. Clients before buildx 0.13 send them in other fields. */
export function exportersOf(request: SolveRequest): readonly Exporter[] {
  const { exporters, exporterDeprecated: type, exporterAttrsDeprecated: attrs } = request;
  const requested = exporters.length > 0 || type === '' ? exporters : [{ type, attrs }];
  requested.forEach(checkExporter);
  return requested;
}

/** Returns whether an exporter stores the image in the engine, with or without a name. */
export function hasImageExporter(exporters: readonly Exporter[]): boolean {
  return exporters.some(({ type }) => IMAGE_TYPES.includes(type));
}

/** Tags the image or sends its files to the client. Returns the metadata for `--metadata-file` and `--iidfile`. */
export async function exportImage(request: ExportRequest): Promise<Record<string, string>> {
  const { run, exporters } = request;
  let response: Record<string, string> = {};
  for (const [index, exporter] of exporters.entries()) {
    const step = run.progress.begin(
      IMAGE_TYPES.includes(exporter.type) ? 'exporting to image' : 'exporting to client',
    );
    try {
      response = { ...response, ...(await exportOne(request, exporter, index)) };
      if (IMAGE_TYPES.includes(exporter.type)) {
        // Scripts read the id and the names from these lines.
        step.transfer(`writing image ${request.imageId}`, 0);
        imageNamesOf(exporter.attrs).forEach((name) => step.transfer(`naming to ${name}`, 0));
      }
      step.end();
    } catch (error) {
      step.end(error instanceof Error ? error.message : String(error));
      throw error;
    }
  }
  return response;
}

async function exportOne(
  { engine, run, imageId, session }: ExportRequest,
  { type, attrs }: Exporter,
  index: number,
): Promise<Record<string, string>> {
  if (IMAGE_TYPES.includes(type)) {
    const names = await tagImage(engine, imageId, attrs);
    return {
      'containerimage.digest': imageId,
      'containerimage.config.digest': imageId,
      ...(names.length === 0 ? {} : { 'image.name': names.join(',') }),
    };
  }
  await saveFiles(engine, imageId, {
    type: type === 'tar' ? 'tar' : 'local',
    call: (await session()).saveFiles(index, run.signal),
    signal: run.signal,
    epochMs: run.epochsMs.get(imageId),
  });
  return {};
}

/** Sends the contents of an image to the client, as files or as a tar archive. */
export async function saveFiles(
  engine: Pick<EngineApi, 'builds'>,
  imageId: string,
  destination: {
    readonly type: 'local' | 'tar';
    readonly call: GrpcRequest;
    readonly signal: AbortSignal;
    readonly epochMs?: number | undefined;
  },
): Promise<void> {
  const { type, call, signal, epochMs } = destination;
  const files = await engine.builds.openFiles(imageId);
  try {
    if (type === 'local') {
      await sendFiles(call, files.directory, { fixedTimeMs: epochMs, readXattrs });
    } else {
      for await (const bytes of files.pack(signal, epochMs) as AsyncIterable<Buffer>) {
        for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
          await call.send(CONTROL.bytes.encode({ data: bytes.subarray(start, start + CHUNK_BYTES) }));
        }
      }
      call.end();
    }
    for await (const _message of call.messages) {
      // Wait for the final status, which reports whether the client wrote everything.
    }
  } finally {
    await files.close();
  }
}

async function tagImage(
  engine: Pick<EngineApi, 'images'>,
  imageId: string,
  attrs: Exporter['attrs'],
): Promise<readonly string[]> {
  const references = imageNamesOf(attrs);
  // Only a build with such options needs the image's platform.
  const pushFormat = pushFormatOf(attrs) && pushFormatOf(attrs, await engine.images.inspect(imageId));
  for (const reference of references) {
    await engine.images.tag(imageId, reference, { pushFormat });
  }
  return references;
}
