using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Metadata;

/// <summary>Users merge to the same whatever the order, and within bounds.</summary>
public sealed class DefinitionSetTests
{
    [Fact]
    public void Changes_merge_to_the_same_in_any_order()
    {
        DefinitionSet[] changes =
        [
            DefinitionSet.Empty.With(DefinitionKind.User, 5, ("alice", "on")),
            DefinitionSet.Empty.With(DefinitionKind.User, 5, ("alice", "off")),
            DefinitionSet.Empty.With(DefinitionKind.User, 4, ("alice", "")),
            DefinitionSet.Empty.With(DefinitionKind.User, 3, ("bob", "on")).With(DefinitionKind.User, 3, ("bob", "")),
        ];
        var hashes = new HashSet<ulong>();
        foreach (var first in changes)
        {
            var others = changes.Where(c => c != first).ToList();
            hashes.Add(others.Aggregate(first, static (all, c) => all.Merge(c)).Hash);
            hashes.Add(others.Aggregate(first, static (all, c) => c.Merge(all).Merge(all)).Hash);
        }
        hashes.Count.ShouldBe(1);
        var merged = changes.Aggregate(DefinitionSet.Empty, static (all, c) => all.Merge(c));
        merged.Users.ShouldBe([("alice", "on")]);
        merged.Find(DefinitionKind.User, "alice")!.Clock.ShouldBe(5UL << 16);
    }

    [Fact]
    public void Each_kind_has_its_own_names_and_is_stored_as_leading_spaces()
    {
        var set = DefinitionSet.Empty
            .With(DefinitionKind.User, 0, ("a", "u"))
            .With(DefinitionKind.Setting, 0, ("a", "="))
            .With(DefinitionKind.Library, 0, ("a", "l"));
        byte[] clock = [1, 0, 0, 0, 0, 0, 0, 0];
        byte[] stored =
        [
            1, 3, 0,
            .. clock, 3, .. "  a"u8, 1, 0, 0, 0, .. "l"u8,
            .. clock, 2, .. " a"u8, 1, 0, .. "="u8,
            .. clock, 1, .. "a"u8, 1, 0, .. "u"u8,
        ];

        set.Bytes.ToArray().ShouldBe(stored);
        var read = DefinitionSet.Decode(stored);
        read.Users.ShouldBe([("a", "u")]);
        read.Settings.ShouldBe([("a", "")]);
        read.Libraries.ShouldBe([("a", "l")]);
    }

    [Fact]
    public void A_change_counts_although_the_clock_was_set_back()
    {
        var changed = DefinitionSet.Empty.With(DefinitionKind.User, 1000, ("alice", "on"))
            .With(DefinitionKind.User, 10, ("alice", "off"));
        changed.Find(DefinitionKind.User, "alice")!.Text.ShouldBe("off");
    }

    [Fact]
    public void Of_the_deleted_the_last_are_remembered()
    {
        var registry = DefinitionSet.Empty.With(DefinitionKind.User, 1, ("alice", "on"));
        for (var i = 0; i < 1100; i++)
            registry = registry.With(DefinitionKind.User, 10 + i, ($"user{i}", ""));
        registry.Find(DefinitionKind.User, "user75").ShouldBeNull();
        registry.Find(DefinitionKind.User, "user76").ShouldNotBeNull();
        registry.Find(DefinitionKind.User, "alice").ShouldNotBeNull();
    }

    [Theory]
    [InlineData(false, DefinitionSet.MaxUnsplitIndexes)]
    [InlineData(true, DefinitionSet.MaxIndexes)]
    [Trait("Category", "Slow")]
    public void As_many_drops_are_remembered_as_there_may_be_indexes(bool isSplit, int count)
    {
        var set = (isSplit ? DefinitionSet.Empty.Split() : DefinitionSet.Empty)
            .With(DefinitionKind.Index, 1, ("live", "text"), ("a", ""), ("b", ""))
            .With(DefinitionKind.Index, 2, Enumerable.Range(1, count - 1).Select(static i => ($"i{i}", "")));

        set.IndexTree.Count.ShouldBe(count + 1);
        set.Find(DefinitionKind.Index, "b").ShouldBeNull();
    }

    [Fact]
    public void The_hashes_that_nodes_compare_are_what_they_were()
    {
        var set = DefinitionSet.Empty.Split().With(DefinitionKind.Index, 1, ("i", "text"));

        var leaf = Enumerable.Range(0x1000, 0x1000).Single(node => set.IndexTree.At(node).Count > 0);
        $"{set.Hash:x} {leaf:x}".ShouldBe("e09a875af791d943 135a");
    }

    [Fact]
    public void A_clock_that_nothing_could_follow_is_refused()
    {
        var bytes = DefinitionSet.Empty.With(DefinitionKind.User, 1, ("alice", "on")).Bytes.ToArray();
        DefinitionSet.Decode(bytes).Find(DefinitionKind.User, "alice").ShouldNotBeNull();
        bytes[10] = 0xff;
        Should.Throw<FormatException>(() => DefinitionSet.Decode(bytes));
    }
}
