import { z } from 'zod';

import { isWildcardHost, parseHostName } from '../base/domain-name.ts';
import { PORT_RANGE_FORMAT, parsePortRange } from '../base/port-range.ts';
import { RegistryHost, RepositoryPrefix } from '../base/registry-credentials.ts';
import { parseConstraint } from '../nodes/constraint.ts';
import { BuildTimeoutMs } from '../sources/build.ts';

/** The entry of `registries` that allows images which were built in the cluster or uploaded to it. */
export const LOCAL_IMAGES = 'local';

const Count = z.int().nonnegative();
const NanoCpus = z.int().min(10_000_000, 'must be at least 0.01 CPU');
const MemoryBytes = z.int().min(6 * 1024 * 1024, 'must be at least 6MiB');

const PortRangeText = z.string().refine((text) => parsePortRange(text) !== undefined, PORT_RANGE_FORMAT);

const DomainSuffix = z.string().refine((text) => {
  const host = parseHostName(text);
  return host.ok && host.value === text && !isWildcardHost(text);
}, 'must be a lowercase domain without a wildcard, such as staging.example.com; it includes its subdomains');

const NodeConstraint = z
  .string()
  .max(1024)
  .refine(
    (text) => parseConstraint(text).ok,
    'must be a placement constraint, such as node.labels.pool==web',
  );

const AllowedRegistry = z.string().refine((text) => {
  const [host = '', ...path] = text.split('/');
  const isHost = RegistryHost.safeParse(host).success && (/[.:]/.test(host) || host === 'localhost');
  return (
    text === LOCAL_IMAGES ||
    (isHost && (path.length === 0 || RepositoryPrefix.safeParse(path.join('/')).success))
  );
}, `must be a registry with an optional repository prefix, such as docker.io/library or registry.example.com, or "${LOCAL_IMAGES}"`);

const PublicKeyPem = z
  .string()
  .max(4096)
  .regex(
    /^\s*-----BEGIN PUBLIC KEY-----[\s\w+/=]+-----END PUBLIC KEY-----\s*$/,
    'must be one public key in PEM format, such as the file cosign.pub',
  );

const TaskLimits = z.strictObject({ nanoCpus: NanoCpus.optional(), memoryBytes: MemoryBytes.optional() });

/** The limits of a project's builds. CPU and memory apply to each build. */
export const BuildQuota = z.strictObject({
  ...TaskLimits.shape,
  /** Builds and image uploads at the same time. 0 allows none. */
  concurrent: Count.max(1000).optional(),
  timeoutMs: BuildTimeoutMs.optional(),
});
export type BuildQuota = z.infer<typeof BuildQuota>;

/** What a project may use. An absent field sets no limit, and an empty allowlist allows nothing. */
export const ProjectQuota = z.strictObject({
  /** The sum of the CPU limits of all tasks. */
  nanoCpus: Count.optional(),
  /** The sum of the memory limits of all tasks. */
  memoryBytes: Count.optional(),
  tasks: Count.optional(),
  publishedPorts: Count.optional(),
  /** The limits that a service gets if it declares none. */
  defaultLimits: TaskLimits.optional(),
  portRanges: z.array(PortRangeText).max(100).optional(),
  domainSuffixes: z.array(DomainSuffix).max(100).optional(),
  /** Placement constraints for all tasks of the project. */
  nodeConstraints: z.array(NodeConstraint).min(1).max(32).optional(),
  registries: z.array(AllowedRegistry).max(100).optional(),
  /** Cosign public keys. Each new image needs a signature by one of them. */
  signingKeys: z.array(PublicKeyPem).min(1).max(10).optional(),
  builds: BuildQuota.optional(),
});
export type ProjectQuota = z.infer<typeof ProjectQuota>;

/** The amounts that a quota limits. */
export const QuotaUsage = z.object({
  nanoCpus: z.number(),
  memoryBytes: z.number(),
  tasks: z.number(),
  publishedPorts: z.number(),
});
export type QuotaUsage = z.infer<typeof QuotaUsage>;
export type QuotaResource = keyof QuotaUsage;

export const QuotaViolation = z.object({
  /** The field of the quota, such as `memoryBytes` or `registries`. */
  rule: z.string(),
  /** Absent if the sum of all services exceeds the limit. */
  service: z.string().optional(),
  /** The field of the service's spec. */
  path: z.string(),
  /** The offending image, domain, port or nodes. `*:80/tcp` is a port that is published on a random number. */
  value: z.string().optional(),
  message: z.string(),
});
export type QuotaViolation = z.infer<typeof QuotaViolation>;
