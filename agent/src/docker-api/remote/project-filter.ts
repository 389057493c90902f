import type { DockerProjects } from '@skep/contract';
import {
  DEFAULT_PROJECT,
  STACK_LABEL,
  imageRepositoryOf,
  projectOfName,
  qualifiedName,
  shortName,
} from '@skep/model';

type Labels = Readonly<Record<string, string>>;

const SERVICE_LABEL = 'com.docker.swarm.service.name';
const NAME_LABELS = [STACK_LABEL, SERVICE_LABEL, 'com.docker.swarm.task.name'];

/** Decides which names a client certificate sees, and translates between their qualified and short forms. */
export class ProjectFilter {
  readonly #projects: DockerProjects;

  constructor(projects: DockerProjects) {
    this.#projects = projects;
  }

  /** The project in which the client works. */
  get project(): string {
    return this.#projects.selected;
  }

  ownerOf(name: string): string {
    return projectOfName(name, (project) => this.#projects.all.includes(project));
  }

  sees(name: string): boolean {
    const { hasRole, stack } = this.#projects;
    const isInStack = stack === undefined || name === stack || name.startsWith(`${stack}_`);
    return hasRole && isInStack && this.ownerOf(name) === this.project;
  }

  /** The container of a task belongs to its service, and any other to the default project. */
  seesContainer({ labels }: { readonly labels: Labels }): boolean {
    return this.sees(labels[SERVICE_LABEL] ?? '');
  }

  /** An image that was built for a project has its prefix. Any project can use the other names. */
  imageAccess(reference: string): 'own' | 'hidden' | 'common' {
    const name = imageRepositoryOf(reference).repository.replace(/^library\//, '');
    if (this.ownerOf(name) === DEFAULT_PROJECT) {
      return 'common';
    }
    return this.sees(name) ? 'own' : 'hidden';
  }

  qualify(name: string): string {
    return qualifiedName(this.project, name);
  }

  /** Keeps a name whose short form would refer to another object. */
  shorten(name: string): string {
    const short = shortName(this.project, name);
    return this.qualify(short) === name ? short : name;
  }

  shortenLabels(labels: Labels): Record<string, string> {
    return Object.fromEntries(
      Object.entries(labels).map(([key, value]) => [
        key,
        NAME_LABELS.includes(key) ? this.shorten(value) : value,
      ]),
    );
  }
}
