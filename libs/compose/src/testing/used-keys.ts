import { parseAllDocuments } from 'yaml';

import { keyAt } from '../shape/key-tree.ts';

/** Returns the compose keys that a file uses, such as `services.deploy.replicas`. Names that users choose are left out. */
export function usedKeys(text: string): ReadonlySet<string> {
  const keys = new Set<string>();
  const visit = (value: unknown, path: readonly (string | number)[]): void => {
    if (Array.isArray(value)) {
      value.forEach((item, index) => visit(item, [...path, index]));
    } else if (typeof value === 'object' && value !== null) {
      for (const [name, inner] of Object.entries(value)) {
        const key = keyAt([...path, name]);
        if (key !== undefined) {
          keys.add(key.name);
        }
        visit(inner, [...path, name]);
      }
    }
  };
  for (const document of parseAllDocuments(text, { merge: true })) {
    visit(document.toJS(), []);
  }
  return keys;
}
