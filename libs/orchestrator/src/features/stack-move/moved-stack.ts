import { defined } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  FILE_DIGEST_LABEL,
  ORIGINAL_NAME_LABEL,
  STACK_IMAGE_LABEL,
  STACK_LABEL,
  START_AFTER_LABEL,
  formatStartAfter,
  localImageNameOf,
  mapImages,
  parseSidecarNetwork,
  pinnedDigestOf,
  projectPrefix,
  shortName,
  sidecarNetwork,
  startAfterOf,
  type Labels,
  type Mount,
  type Network,
  type Secret,
  type Service,
  type ServiceSpec,
  type SharedKind,
  type StackDefinition,
  type TaskSpec,
} from '@skep/model';
import { projectOf, projectState, type ReadTx } from '@skep/store';

import { originalNameOf, type PayloadKind } from '../../core/commands/payload-versions.ts';
import { runsOnce } from '../../core/revisions/revisions.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { imageDigestOf } from '../images/image-digests.ts';
import { expandsToQualifiedName, nameInProject } from '../references/project-names.ts';
import { belongsTo, withReferences } from '../stack-restore/saved-stack.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';

export type MovedService = StackDefinition['services'][number] & { readonly original: Service };

/** A secret or config that the move creates. One that is external to the stack also stays in the old project. */
export interface MovedPayload extends Pick<Secret, 'spec' | 'data' | 'declaredDigest'> {
  readonly kind: PayloadKind;
  readonly originalId: string;
  readonly isExternal: boolean;
}

/** Converts the objects of a stack to their names in another project. */
export class MovedStack {
  readonly stack: string;
  readonly target: string;
  readonly from: string;
  readonly to: string;
  readonly services: readonly MovedService[];
  /** They keep their IDs and subnets, which two networks cannot have at once. */
  readonly networks: readonly Network[];
  readonly payloads: MovedPayload[] = [];
  readonly gitSecret: string | undefined;
  readonly warnings = new Set<string>();
  readonly #tx: ReadTx;

  /** @throws SwarmError `invalid_argument` for a name that is too long, `failed_precondition` for a reference. */
  constructor(tx: ReadTx, stack: string, project: string) {
    this.#tx = tx;
    this.stack = stack;
    this.from = projectOf(tx, stack);
    this.to = project;
    this.target = this.nameOf(stack);
    const owned = objectsOfStack(tx, stack);
    this.networks = owned.networks.map((network) => ({ ...network, spec: this.#adopt(network.spec) }));
    for (const kind of ['secret', 'config'] as const) {
      owned[`${kind}s`]
        .filter((payload) => originalNameOf(payload) === undefined)
        .forEach(({ id }) => this.#reference(kind, id));
    }
    this.services = owned.services.map((original) => ({
      original,
      spec: this.#service(original),
      digest: imageDigestOf(original),
      isOneShot: runsOnce(tx, original),
      hasSafeDefaults: original.hasSafeDefaults,
    }));
    const gitSecret = tx.byName('secret', tx.byName('stack', stack)?.git?.secret ?? '');
    this.gitSecret = gitSecret && this.#reference('secret', gitSecret.id);
  }

  nameOf(name: string): string {
    return nameInProject(this.#tx, this.to, shortName(this.from, name));
  }

  #relabel(labels: Labels | undefined): Labels | undefined {
    const names = [STACK_LABEL, ORIGINAL_NAME_LABEL].flatMap((key) => {
      const name = labels?.[key];
      return name === undefined ? [] : [[key, this.nameOf(name)] as const];
    });
    return labels && { ...labels, ...Object.fromEntries(names) };
  }

  #adopt<S extends Pick<ServiceSpec, 'name' | 'labels'>>(spec: S): S {
    const labels = this.#relabel(spec.labels);
    return { ...spec, name: this.nameOf(spec.name), ...(labels && { labels }) };
  }

  /** Returns the name by which the moved stack refers to a network, secret or config. */
  #reference(kind: SharedKind, id: string): string {
    const tx = this.#tx;
    const object = tx.get(kind, id);
    if (object === undefined) {
      const service = parseSidecarNetwork(id);
      return service === undefined ? id : sidecarNetwork(this.nameOf(service));
    }
    const { name } = object.spec;
    const isExternal = !belongsTo(this.stack, object.spec);
    if (isExternal && projectState(tx, this.to).get(kind, id) !== undefined) {
      return name;
    }
    const owner = projectOf(tx, name);
    if (isExternal && owner === this.from && tx.byName(kind, this.nameOf(name)) !== undefined) {
      this.warnings.add(`the stack will use the existing ${kind} ${this.nameOf(name)} instead of ${name}`);
    } else if (isExternal && (owner !== this.from || kind === 'network')) {
      throw precondition(
        `project ${this.to} cannot use the external ${kind} ${name}; share it with "swarm project share --${kind} ${shortName(owner, name)} --with ${this.to} ${owner}"`,
      );
    } else if (kind !== 'network' && 'data' in object) {
      this.#copy(kind, object, isExternal);
    }
    return this.nameOf(name);
  }

  #copy(kind: PayloadKind, { id, spec, data, declaredDigest }: Secret, isExternal: boolean): void {
    if (this.payloads.some(({ originalId }) => originalId === id)) {
      return;
    }
    const { [STACK_LABEL]: _other, ...labels } = spec.labels ?? {};
    const moved = this.#adopt(isExternal ? { ...spec, labels } : spec);
    this.payloads.push({ kind, originalId: id, spec: moved, data, declaredDigest, isExternal });
    if (isExternal) {
      this.warnings.add(`the external ${kind} ${spec.name} is copied to ${moved.name}`);
    }
  }

  #service(service: Service): ServiceSpec {
    const spec = withReferences(service.spec, (kind, { id }) => this.#reference(kind, id));
    const { [FILE_DIGEST_LABEL]: _digest, ...labels } = spec.labels ?? {};
    const after = startAfterOf(labels).map((each) => ({ ...each, service: this.nameOf(each.service) }));
    const order = after.length === 0 ? {} : { [START_AFTER_LABEL]: formatStartAfter(after) };
    const written = labels[STACK_IMAGE_LABEL];
    const image = written === undefined ? {} : { [STACK_IMAGE_LABEL]: this.#imageName(written) };
    const container = this.#container(spec.task.container, imageDigestOf(service));
    return this.#adopt({
      ...spec,
      labels: { ...labels, ...order, ...image },
      task: { ...spec.task, container },
    });
  }

  #container(container: TaskSpec['container'], digest: string | undefined): TaskSpec['container'] {
    const { labels, mounts } = container;
    return defined<TaskSpec['container']>({
      ...mapImages(container, (image) => this.#image(image, image === container.image ? digest : undefined)),
      labels: this.#relabel(labels),
      mounts: mounts?.map((mount) => this.#mount(mount)),
    });
  }

  #imageName(image: string): string {
    const isPrivate =
      this.from !== DEFAULT_PROJECT && projectOf(this.#tx, localImageNameOf(image)) === this.from;
    return isPrivate ? image.replace(projectPrefix(this.from), projectPrefix(this.to)) : image;
  }

  /** Nodes find an image by its digest, so a build of the old project needs only a new name. */
  #image(image: string, digest: string | undefined): string {
    const renamed = this.#imageName(image);
    const isPrivate = renamed !== image;
    const needsDigest = isPrivate || this.#tx.get('project', this.to)?.quota?.signingKeys !== undefined;
    const isPinned = pinnedDigestOf(image) !== undefined;
    if (isPrivate && !isPinned && digest === undefined) {
      throw precondition(
        `image ${image} belongs to project ${this.from}, and has no digest; add the digest to the reference, and deploy the stack again`,
      );
    }
    return needsDigest && !isPinned && digest !== undefined ? `${renamed}@${digest}` : renamed;
  }

  #mount(mount: Mount): Mount {
    const { type, source = '', volume } = mount;
    if (type !== 'volume') {
      return mount;
    }
    const isKept = source === '' || expandsToQualifiedName(source);
    return defined<Mount>({
      ...mount,
      source: isKept ? mount.source : projectPrefix(this.to) + shortName(this.from, source),
      volume: volume && defined({ ...volume, labels: this.#relabel(volume.labels) }),
    });
  }
}
