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

  /** Navigates through the sidebar and waits for the new page, so that later locators cannot match the old one. */
  async goTo(name: string): Promise<void> {
    const navigation = this.page.getByRole('navigation', { name: 'Main navigation' });
    await this.click(navigation.getByText(name, { exact: true }));
    await this.page.getByRole('heading', { level: 1, name, exact: true }).waitFor();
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
