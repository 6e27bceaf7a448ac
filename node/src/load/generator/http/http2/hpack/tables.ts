/** A header or a pseudo-header. Each character is one byte. */
export interface Field {
  readonly name: string;
  readonly value: string;
}

/** Returns how much a field counts towards the size of a table or a header list (RFC 7541, section 4.1). */
export const sizeOf = ({ name, value }: Field): number => name.length + value.length + 32;

/** The initial capacity of a dynamic table. This client uses no more in either direction. */
export const tableBytes = 4096;

/** The fields with the indexes 1 to 61 (RFC 7541, appendix A). */
export const staticTable: readonly Field[] = `:authority; :method=GET; :method=POST; :path=/; :path=/index.html;
  :scheme=http; :scheme=https; :status=200; :status=204; :status=206; :status=304; :status=400; :status=404;
  :status=500; accept-charset; accept-encoding=gzip, deflate; accept-language; accept-ranges; accept;
  access-control-allow-origin; age; allow; authorization; cache-control; content-disposition; content-encoding;
  content-language; content-length; content-location; content-range; content-type; cookie; date; etag; expect; expires;
  from; host; if-match; if-modified-since; if-none-match; if-range; if-unmodified-since; last-modified; link; location;
  max-forwards; proxy-authenticate; proxy-authorization; range; referer; refresh; retry-after; server; set-cookie;
  strict-transport-security; transfer-encoding; user-agent; vary; via; www-authenticate`
  .split(/;\s+/)
  .map((entry) => entry.split('='))
  .map(([name, value = '']) => ({ name: name!, value }));

export const firstDynamicIndex = staticTable.length + 1;

/** A field counts at least 32 bytes, so a ring of this many never overflows. */
const slots = tableBytes / 32;

/** The fields that one side of a connection has sent recently. */
export class DynamicTable<Entry extends Field> {
  length = 0;
  capacity = tableBytes;
  readonly #ring: (Entry | null)[] = [];
  #next = 0;
  #size = 0;

  /** `age` must be below `length`. The newest entry has the age 0. */
  at(age: number): Entry {
    return this.#ring[(this.#next - 1 - age) & (slots - 1)]!;
  }

  /** Evicts the oldest entries to make room. An entry that exceeds the capacity leaves the table empty. */
  add(entry: Entry): void {
    const size = sizeOf(entry);
    this.#evictTo(this.capacity - size);
    if (size > this.capacity) return;
    this.#ring[this.#next] = entry;
    this.#next = (this.#next + 1) & (slots - 1);
    this.#size += size;
    this.length++;
  }

  /** `capacity` must not exceed `tableBytes`. */
  resize(capacity: number): void {
    this.capacity = capacity;
    this.#evictTo(capacity);
  }

  #evictTo(size: number): void {
    for (; this.#size > size && this.length > 0; this.length--) {
      const oldest = (this.#next - this.length) & (slots - 1);
      this.#size -= sizeOf(this.#ring[oldest]!);
      this.#ring[oldest] = null;
    }
  }
}
