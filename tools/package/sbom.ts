import type { CondaPackage } from '../conda/lock.ts';
import type { Architecture } from './architecture.ts';

/** Third-party software in the packages. */
export interface Component {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression, or free text. */
  readonly license: string;
  /** The package URL, which identifies the component. */
  readonly purl: string;
  /** Vulnerability scanners need it for software that is in no package ecosystem. */
  readonly cpe?: string;
  /** The pinned checksum of the download. Packaging then strips the binaries. */
  readonly sha256?: string;
}

export interface Release {
  readonly version: string;
  readonly architecture: Architecture;
  /** The time of the commit, in seconds. */
  readonly epoch: string;
}

type Described = Pick<Component, 'name' | 'version' | 'license'>;

const SPDX_EXPRESSION = /^\(?[\w.+-]+(?: (?:AND|OR|WITH) [\w.+-]+)*\)?$/;

/** Few advisory databases know conda packages. The others find these by their CPE vendor and product. */
const CPE_PRODUCTS: Readonly<Record<string, string>> = {
  nodejs: 'nodejs:node.js',
  openssl: 'openssl:openssl',
  postgresql: 'postgresql:postgresql',
};

const purlOf = (type: string, name: string, version: string): string =>
  `pkg:${type}/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;

export const npmComponent = (one: Described): Component => ({
  ...one,
  purl: purlOf('npm', one.name, one.version),
});

export const debianComponent = (one: Described, { debian }: Architecture): Component => ({
  ...one,
  purl: `${purlOf('deb/debian', one.name, one.version)}?arch=${debian}`,
});

export const condaComponent = (one: CondaPackage, { conda }: Architecture): Component => ({
  ...one,
  purl: `${purlOf('conda', one.name, one.version)}?build=${one.build}&channel=conda-forge&subdir=${conda}`,
  ...(one.name in CPE_PRODUCTS
    ? { cpe: `cpe:2.3:a:${CPE_PRODUCTS[one.name] ?? ''}:${one.version}:*:*:*:*:*:*:*` }
    : {}),
});

/** Returns the software bill of materials as CycloneDX JSON. It has no serial number, which would differ in each build. */
export function sbom({ version, architecture, epoch }: Release, components: readonly Component[]): string {
  const unique = [...new Map(components.map((one) => [one.purl, one])).values()].toSorted((a, b) =>
    a.purl < b.purl ? -1 : 1,
  );
  const purl = `${purlOf('generic', 'skep', version)}?arch=${architecture.debian}`;
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: new Date(Number(epoch) * 1000).toISOString(),
      component: entry('application', { name: 'skep', version, license: 'Apache-2.0', purl }),
    },
    components: unique.map((one) => entry('library', one)),
    dependencies: [{ ref: purl, dependsOn: unique.map((one) => one.purl) }],
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}

function entry(type: string, { name, version, license, purl, cpe, sha256 }: Component): object {
  return {
    type,
    'bom-ref': purl,
    name,
    version,
    purl,
    cpe,
    licenses: [SPDX_EXPRESSION.test(license) ? { expression: license } : { license: { name: license } }],
    hashes: sha256 === undefined ? undefined : [{ alg: 'SHA-256', content: sha256 }],
  };
}
