import { SwarmError } from '@skep/kernel';

/** The repositories that have only these tags, newest first. In the others, every tag exists and none is listed. */
const REPOSITORIES: Readonly<Record<string, readonly string[]>> = {
  'registry.example.net/shop/api': ['3.0.0', '2.6.0', '2.5.1', '2.5.0', '2.4.2', '2.4.1', '2.4.0', 'latest'],
};

/** Simulates all registries. A name that starts with `missing` does not exist, as for the fake agents. */
export function registryDigest(image: string): string {
  const [, repository = '', tag = ''] = /^([^@]*):([^/@]*)$/.exec(image) ?? [];
  if (image.startsWith('missing') || REPOSITORIES[repository]?.includes(tag) === false) {
    throw new SwarmError('not_found', `manifest for ${image} not found`);
  }
  return `sha256:${'5e'.repeat(32)}`;
}

export function registryTags(repository: string): readonly string[] {
  if (repository.includes('/missing')) {
    throw new SwarmError('not_found', `repository ${repository} not found`);
  }
  return REPOSITORIES[repository] ?? [];
}
