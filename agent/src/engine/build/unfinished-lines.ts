/** Output without a final newline precedes the next line of the builder. buildah 1.28 prints 11 digits of an id, later versions 12. */
const UNFINISHED = /^(.*[^\s>-].*)(--> [0-9a-f]{11,12})$/;
const MADE = /^--> [0-9a-f]{11,12}$/;
const COMMIT = /(?:\[\d+\/\d+\] )?COMMIT$/;

/** Parts the builder's own words from the output of commands where both are in one line. */
export class UnfinishedLines {
  /** Ends as the builder's words do; it is the next line that tells whose they are. */
  #doubtful = '';

  next(line: string): readonly string[] {
    const before = this.end().map((doubtful) => (MADE.test(line) ? doubtful.replace(COMMIT, '') : doubtful));
    if (COMMIT.test(line) && line.replace(COMMIT, '') !== '') {
      this.#doubtful = line;
      return before;
    }
    const [, unfinished, result] = UNFINISHED.exec(line) ?? [];
    return [...before, ...(unfinished === undefined || result === undefined ? [line] : [unfinished, result])];
  }

  /** What is still kept back. */
  end(): readonly string[] {
    const doubtful = this.#doubtful;
    this.#doubtful = '';
    return doubtful === '' ? [] : [doubtful];
  }
}
