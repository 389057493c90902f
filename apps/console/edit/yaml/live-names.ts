/** What the cluster has, by name: given by the page, as it is now. Apart from the editor, which pages load later. */
export interface LiveNames {
  readonly images: readonly string[];
  readonly networks: readonly string[];
  readonly secrets: readonly string[];
  readonly configs: readonly string[];
  /** As constraints have them: `node.labels.disk == ssd`. */
  readonly constraints: readonly string[];
}

export const NO_NAMES: LiveNames = { images: [], networks: [], secrets: [], configs: [], constraints: [] };
