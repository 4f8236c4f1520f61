using KvStore.Core.Flow;

namespace KvStore.Core.Tests.Flow;

public sealed class CreditTests
{
    private const int LimitBytes = 32 * 1024;

    [Fact]
    public void Clients_that_wait_share_the_bytes_equally()
    {
        var (credit, order) = (new BacklogCredit("test", LimitBytes), "");
        Claim small = new(credit), large = new(credit);
        credit.Join(large.Ask(3_000));
        credit.Join(small.Ask(1_000));

        while (order.Length < 8 && credit.TryGrant())
        {
            var next = small.HasTurn ? small : large;
            order += next == small ? 's' : 'L';
            var bytes = next.GrantedBytes;
            next.EndTurn();
            credit.Join(next.Ask(bytes));
        }

        order.ShouldBe("ssLsssLs");
    }

    [Fact]
    public void Light_claims_pass_a_full_credit_until_the_reserve_is_spent_or_the_ceiling_is_reached()
    {
        var credit = new BacklogCredit("test", LimitBytes) { ReserveBytes = 5_000, CeilingBytes = 2 * LimitBytes };
        credit.Add(LimitBytes);

        credit.Await(credit.LightBytes + 1).ShouldNotBeNull();
        Enumerable.Range(0, 100).First(_ => credit.Await(1_000) is not null).ShouldBe(5);
        credit.Tick(passedMs: 100);
        credit.Await(1_000).ShouldBeNull();
        credit.Add(LimitBytes);
        credit.Await(1_000).ShouldNotBeNull();
    }

    [Fact]
    public void A_consumer_without_progress_is_waited_for_once_and_again_when_it_has_caught_up()
    {
        var log = new BacklogCredit("test", LimitBytes) { PatienceMs = 1_000, Consumers = static () => ["(log)"] };
        var credit = new BacklogCredit("test", long.MaxValue) { Parts = { log } };
        log.Report(LimitBytes);
        log.Tick(passedMs: 999);
        credit.Awaited.ShouldBe(["(log)"]);

        log.Tick(passedMs: 1);
        log.Report(LimitBytes);
        credit.IsFull.ShouldBeFalse();

        log.Report(0);
        log.Report(LimitBytes);
        credit.IsFull.ShouldBeTrue();
    }

    [Fact]
    public void A_claim_whose_turn_came_while_it_was_away_passes_when_it_is_back()
    {
        var credit = new BacklogCredit("test", LimitBytes);
        Claim away = new(credit), other = new(credit);
        credit.Join(away.Ask(LimitBytes));
        credit.Join(other.Ask(LimitBytes));
        credit.Leave(away);
        (credit.TryGrant(), other.HasTurn, credit.IsFull).ShouldBe((true, true, true));

        credit.Join(away);

        (credit.TryGrant(), away.HasTurn).ShouldBe((true, true));
    }

    [Fact]
    public void A_claim_that_fits_goes_on_when_the_one_before_it_leaves()
    {
        var credit = new MemoryCredit("test", LimitBytes);
        credit.Freed = () => credit.TryGrant();
        Claim overdrawn = new(credit), huge = new(credit), small = new(credit);
        credit.TryTake(overdrawn.Ask(2 * LimitBytes), static () => { }).ShouldBeTrue();
        credit.TryTake(huge.Ask(2 * LimitBytes), static () => { }).ShouldBeFalse();
        credit.TryTake(small.Ask(1), static () => { }).ShouldBeFalse();

        huge.Release();

        small.HasTurn.ShouldBeTrue();
    }

    [Theory]
    [InlineData(1, 4 * LimitBytes)]
    [InlineData(25, 2 * LimitBytes)]
    [InlineData(1_000, LimitBytes / 2)]
    public void The_limit_follows_the_rate_within_its_bounds(long tookMs, long limitBytes)
    {
        var credit = new BacklogCredit("test", LimitBytes)
        {
            LeastBytes = LimitBytes / 2, MostBytes = 100 * LimitBytes,
        };

        credit.Follow(LimitBytes, tookMs, allowedMs: 50);

        credit.LimitBytes.ShouldBe(limitBytes);
    }

    [Fact]
    public void Claims_on_memory_that_grow_never_deadlock_and_only_one_exceeds_the_limit()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var (random, credit) = (new Random(seed), new MemoryCredit("test", LimitBytes));
            var open = Enumerable.Range(0, 8).Select(_ => (Claim: new Claim(credit), Size: random.Next(2 * LimitBytes)))
                .ToList();
            open.ForEach(static client => client.Claim.End());
            while (open.Count > 0)
            {
                var running = open.FindAll(static client => client.Claim.IsOver);
                running.ShouldNotBeEmpty($"seed {seed}");
                var (claim, size) = running[random.Next(running.Count)];
                if (claim.GrantedBytes > size && open.Remove((claim, size)))
                    claim.Release();
                else
                    credit.TryTake(claim.Ask(claim.GrantedBytes + random.Next(1, LimitBytes / 2)), static () => { });
                while (credit.TryGrant())
                    continue;
                open.Select(static client => client.Claim.GrantedBytes).OrderDescending().Skip(1).Sum()
                    .ShouldBeLessThanOrEqualTo(LimitBytes, $"seed {seed}");
            }
            credit.UsedBytes.ShouldBe(0);
        }
    }
}
