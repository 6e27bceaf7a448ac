/** A first-in, first-out queue. `Array.shift` copies the whole array once it is large. */
export class Queue<Item> {
  #items: (Item | undefined)[] = [];
  #head = 0;
  #tail = 0;

  get first(): Item | undefined {
    return this.#head === this.#tail ? undefined : this.#items[this.#head];
  }

  get length(): number {
    return this.#tail - this.#head;
  }

  push(item: Item): void {
    this.#items[this.#tail++] = item;
  }

  shift(): Item | undefined {
    if (this.#head === this.#tail) return undefined;
    const item = this.#items[this.#head];
    this.#items[this.#head++] = undefined;
    if (this.#head === this.#tail) this.#head = this.#tail = 0;
    else if (this.#head > 1024 && this.#head * 2 > this.#tail) {
      this.#items = this.#items.slice(this.#head, this.#tail);
      this.#tail -= this.#head;
      this.#head = 0;
    }
    return item;
  }

  [Symbol.iterator](): Iterator<Item> {
    return (this.#items.slice(this.#head, this.#tail) as Item[]).values();
  }
}
