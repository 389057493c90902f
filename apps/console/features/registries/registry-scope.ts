interface RegistryScope {
  readonly registry: string;
  readonly repositories?: string | undefined;
}

/** Parses a registry address such as `registry.example.com/team`, a URL, or Docker's `https://index.docker.io/v1/`. */
export function parseScope(text: string): RegistryScope {
  const address = text.trim();
  const plain = address.replace(/^https?:\/\//, '').replace(/\/+$/, '');
  const [registry = '', ...path] = plain.split('/');
  const isVersion = plain !== address && /^v[12]$/.test(path.join('/'));
  return path.length === 0 || isVersion ? { registry } : { registry, repositories: path.join('/') };
}

export function formatScope({ registry, repositories }: RegistryScope): string {
  return repositories === undefined ? registry : `${registry}/${repositories}`;
}
