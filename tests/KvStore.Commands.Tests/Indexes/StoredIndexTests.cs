using KvStore.Commands.Tests.Routing;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Indexes;

/// <summary>Index definitions in the log and between nodes.</summary>
public sealed class StoredIndexTests
{
    [Fact]
    public void An_index_keeps_its_bytes()
    {
        var stored = Convert.FromHexString(
            "010100" + "0100000000000000" + "0420202069" + "0E000000" + "02000000" + "0100000078" + "01000000FF");
        var text = StoredCommands.Encode("x", "\u00ff");

        DefinitionSet.Empty.With(DefinitionKind.Index, nowMs: 0, ("i", text)).Bytes.ToArray().ShouldBe(stored);
        DefinitionSet.Decode(stored).Indexes.ShouldBe([("i", text)]);
        DefinitionSet.Decode(stored).Libraries.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(DefinitionSet.MaxIndexes + 1, 1)]
    [InlineData(DefinitionSet.MaxTotalIndexBytes / DefinitionSet.MaxIndexBytes, DefinitionSet.MaxIndexBytes)]
    public void Their_number_and_size_are_bounded(int count, int bytes)
    {
        using var nodes = TestGroups.OfDefaultGroup(settings: null, "n1");
        var (definitions, text) = (nodes["n1"].Replica.Definitions, new string('x', bytes));

        definitions.PutIndexes([.. Enumerable.Range(0, count).Select(i => ($"i{i}", text))])
            .ShouldStartWith("ERR too many indexes");
        definitions.Current.HasIndexes.ShouldBeFalse();
    }
}
