import type { Locator, Page } from '@playwright/test';

interface Effort {
  readonly clicks: number;
  readonly fields: number;
}

/** A simulated user who counts clicks and filled fields, to catch workflows that grow longer. */
export class CountingUser {
  readonly page: Page;
  #clicks = 0;
  #fields = 0;

  constructor(page: Page) {
    this.page = page;
  }

  get effort(): Effort {
    return { clicks: this.#clicks, fields: this.#fields };
  }

  async click(target: Locator): Promise<void> {
    this.#clicks += 1;
    await target.click();
  }

  /** Follows a link of the navigation and waits for the new page, so that later locators cannot match the old one. */
  async goTo(name: string, heading = name): Promise<void> {
    await this.click(
      this.page
        .getByRole('navigation')
        .getByRole('link', { name: new RegExp(`^${name}`) })
        .first(),
    );
    await this.page.getByRole('heading', { level: 1, name: heading, exact: true }).waitFor();
  }

  /** Counts as one field, including focusing it. */
  async type(field: Locator, text: string): Promise<void> {
    this.#fields += 1;
    await field.fill(text);
  }

  /** Replaces all text in an editor, like a paste. */
  async paste(editor: Locator, text: string): Promise<void> {
    this.#fields += 1;
    await editor.click();
    await this.page.keyboard.press('Control+A');
    await this.page.keyboard.insertText(text);
  }
}
