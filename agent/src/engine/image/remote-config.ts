import { SwarmError, unwrap } from '@skep/kernel';
import {
  choosePlatform,
  parseImageConfig,
  parseManifest,
  type ImageConfig,
  type ImageIndex,
  type ImageManifest,
  type ImageReference,
  type Platform,
  type RegistryClient,
} from '@skep/oci';

type ConfigReader = Pick<RegistryClient, 'getManifest' | 'getDocument'>;

/** The manifest and configuration of an image in a registry. No layer is downloaded. */
export async function readRemoteImage(
  client: ConfigReader,
  { digest, tag = 'latest' }: Pick<ImageReference, 'digest' | 'tag'>,
  platform: Platform,
  signal?: AbortSignal,
): Promise<{ readonly manifest: ImageManifest; readonly configBytes: Buffer }> {
  const read = async (name: string): Promise<ImageManifest | ImageIndex> => {
    const { bytes, mediaType } = await client.getManifest(name, signal);
    return unwrap(parseManifest(bytes, mediaType));
  };
  const top = await read(digest ?? tag);
  const manifest = top.kind === 'index' ? await read(unwrap(choosePlatform(top, platform)).digest) : top;
  if (manifest.kind === 'index') {
    throw new SwarmError('unimplemented', 'nested image indexes are not supported');
  }
  return { manifest, configBytes: await client.getDocument(manifest.config.digest, signal) };
}

/** Returns the platforms of an index, or the one in a single image's config. A non-image artifact has none. */
export async function platformsOf(
  client: RegistryClient,
  manifest: ImageManifest | ImageIndex,
  signal: AbortSignal | undefined,
): Promise<Required<Platform>[]> {
  const read = async ({ config }: ImageManifest): Promise<ImageConfig[]> => {
    const parsed = parseImageConfig(await client.getDocument(config.digest, signal));
    return parsed.ok ? [parsed.value] : [];
  };
  const platforms =
    manifest.kind === 'index' ? manifest.manifests.map((each) => each.platform) : await read(manifest);
  return platforms.flatMap((platform) =>
    platform === undefined || platform.os === 'unknown'
      ? []
      : [{ architecture: platform.architecture, os: platform.os, variant: platform.variant ?? '' }],
  );
}
