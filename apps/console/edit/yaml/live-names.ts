/** The current names of cluster objects. This module is separate from the editor, which pages load lazily. */
export interface LiveNames {
  readonly images: readonly string[];
  readonly networks: readonly string[];
  readonly secrets: readonly string[];
  readonly configs: readonly string[];
  /** In constraint syntax: `node.labels.disk == ssd`. */
  readonly constraints: readonly string[];
}

export const NO_NAMES: LiveNames = { images: [], networks: [], secrets: [], configs: [], constraints: [] };
