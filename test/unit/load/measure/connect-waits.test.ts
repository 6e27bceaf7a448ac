import fc from 'fast-check';
import { expect, it } from 'vitest';
import { sumBy } from '../../../../node/src/lib/sum.ts';
import { withConnectWaits, type ConnectWaits } from '../../../../node/src/load/measure/connect-waits.ts';
import { noUsage } from '../../../../node/src/load/measure/usage.ts';

it('counts the waits of the seconds in which any node had an idle connection', () => {
  const reports = fc.array(fc.record({ number: fc.nat(3), waitedToConnect: fc.nat(2), idleConnections: fc.nat(1) }));
  fc.assert(
    fc.property(reports, (all) => {
      let waits: ConnectWaits | undefined;
      for (const { number, ...counts } of all)
        waits = withConnectWaits(waits, [{ number, usage: { ...noUsage, ...counts } }]);
      const idleIn = (second: number): number =>
        sumBy(all, (each) => (each.number === second ? each.idleConnections : 0));
      const counted = all.filter((each) => each.waitedToConnect > 0 && idleIn(each.number) > 0);
      expect(waits?.waited ?? 0).toBe(sumBy(counted, (each) => each.waitedToConnect));
      expect(waits?.idle ?? 0).toBe(Math.max(0, ...counted.map(({ number }) => idleIn(number))));
    }),
  );
});
