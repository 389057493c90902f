const SUFFIX = ':skep';
const LABEL_LENGTH_MAX = 15;

/** Returns the label that marks the floating IP on an interface. It is not an address of the node, because it moves. */
export function floatingLabelOf(iface: string): string {
  return `${iface.slice(0, LABEL_LENGTH_MAX - SUFFIX.length)}${SUFFIX}`;
}

/** Node.js lists a labelled address under its label instead of its interface. */
export function isFloatingLabel(label: string | undefined): boolean {
  return label?.endsWith(SUFFIX) === true;
}
