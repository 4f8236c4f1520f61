using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Metadata;

/// <summary>Users merge to the same whatever the order, and within bounds.</summary>
public sealed class UserRegistryTests
{
    [Fact]
    public void Changes_merge_to_the_same_in_any_order()
    {
        UserRegistry[] changes =
        [
            UserRegistry.Empty.With("alice", "on", 5),
            UserRegistry.Empty.With("alice", "off", 5),
            UserRegistry.Empty.With("alice", "", 4),
            UserRegistry.Empty.With("bob", "on", 3).With("bob", "", 3),
        ];
        var hashes = new HashSet<ulong>();
        foreach (var first in changes)
        {
            var others = changes.Where(c => c != first).ToList();
            hashes.Add(others.Aggregate(first, static (all, c) => all.Merge(c)).Hash);
            hashes.Add(others.Aggregate(first, static (all, c) => c.Merge(all).Merge(all)).Hash);
        }
        hashes.Count.ShouldBe(1);
        var merged = changes.Aggregate(UserRegistry.Empty, static (all, c) => all.Merge(c));
        merged.Users.ShouldBe([new RegisteredUser("alice", 5 << 16, "on")]);
    }

    [Fact]
    public void A_change_counts_although_the_clock_was_set_back()
    {
        var changed = UserRegistry.Empty.With("alice", "on", 1000).With("alice", "off", 10);
        changed.Find("alice")!.Rules.ShouldBe("off");
    }

    [Fact]
    public void Of_the_deleted_the_last_are_remembered()
    {
        var registry = UserRegistry.Empty.With("alice", "on", 1);
        for (var i = 0; i < 1100; i++)
            registry = registry.With($"user{i}", "", 10 + i);
        registry.Find("user75").ShouldBeNull();
        registry.Find("user76").ShouldNotBeNull();
        registry.Find("alice").ShouldNotBeNull();
    }

    [Fact]
    public void A_clock_that_nothing_could_follow_is_refused()
    {
        var bytes = UserRegistry.Empty.With("alice", "on", 1).Bytes.ToArray();
        UserRegistry.Decode(bytes).Find("alice").ShouldNotBeNull();
        bytes[10] = 0xff;
        Should.Throw<FormatException>(() => UserRegistry.Decode(bytes));
    }
}
