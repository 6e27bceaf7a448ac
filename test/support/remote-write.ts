export interface WrittenSeries {
  readonly labels: Readonly<Record<string, string>>;
  /** In order. The value null marks the series as ended. */
  readonly samples: readonly (readonly [unixMs: number, value: number | null])[];
}

const staleMarker = 0x7ff0000000000002n;

const varint = (value: number): readonly number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];

function field(number: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([number * 8 + 2, ...varint(content.length)]), content]);
}

function sampleOf([unixMs, value]: WrittenSeries['samples'][number]): Buffer {
  const sample = Buffer.from([0x09, ...Buffer.alloc(8), 0x10, ...varint(unixMs)]);
  if (value === null) sample.writeBigUInt64LE(staleMarker, 1);
  else sample.writeDoubleLE(value, 1);
  return field(2, sample);
}

/** Sends samples by Prometheus's remote write, as a block of Snappy with one literal. Rejects if they are refused. */
export async function remoteWrite(url: string, series: readonly WrittenSeries[]): Promise<void> {
  const message = Buffer.concat(
    series.map(({ labels, samples }) => {
      const pairs = Object.keys(labels)
        .sort()
        .map((name) => field(1, field(1, Buffer.from(name)), field(2, Buffer.from(labels[name]!))));
      return field(1, ...pairs, ...samples.map(sampleOf));
    }),
  );
  const literal = Buffer.from([0xfc, 0, 0, 0, 0]);
  literal.writeUInt32LE(message.length - 1, 1);
  const body = Buffer.concat([Buffer.from(varint(message.length)), literal, message]);
  const response = await fetch(`${url}/api/v1/write`, { method: 'POST', body });
  if (!response.ok) throw new Error(await response.text());
}
