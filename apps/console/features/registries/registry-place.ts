/** A registry, or some of its repositories. */
interface RegistryPlace {
  readonly registry: string;
  readonly repositories?: string | undefined;
}

/**
 * What people paste for a registry: `registry.example.com/team`, an address with its scheme, or Docker's own
 * `https://index.docker.io/v1/`.
 */
export function placeOf(text: string): RegistryPlace {
  const address = text.trim();
  const plain = address.replace(/^https?:\/\//, '').replace(/\/+$/, '');
  const [registry = '', ...path] = plain.split('/');
  const isVersion = plain !== address && /^v[12]$/.test(path.join('/'));
  return path.length === 0 || isVersion ? { registry } : { registry, repositories: path.join('/') };
}

export function placeTitle({ registry, repositories }: RegistryPlace): string {
  return repositories === undefined ? registry : `${registry}/${repositories}`;
}
