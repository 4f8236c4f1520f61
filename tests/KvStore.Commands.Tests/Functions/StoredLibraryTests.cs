using System.Buffers;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Functions;

/// <summary>Libraries in the log and in backups.</summary>
public sealed class StoredLibraryTests
{
    [Fact]
    public void A_library_keeps_its_bytes_in_the_registry()
    {
        var stored = Convert.FromHexString("010100" + "0100000000000000" + "0320206C" + "0200000078FF");

        DefinitionSet.Empty.With(DefinitionKind.Library, nowMs: 0, [("l", "x\u00ff")]).Bytes.ToArray().ShouldBe(stored);
        DefinitionSet.Decode(stored).Libraries.ShouldBe([("l", "x\u00ff")]);
        DefinitionSet.Decode(stored).Users.ShouldBeEmpty();
    }

    [Fact]
    public void A_library_keeps_its_bytes_in_a_backup()
    {
        var file = new ArrayBufferWriter<byte>();
        var encoder = new BackupEncoder(file, createdAtMs: 0);
        encoder.AddLibrary("x"u8);
        encoder.Complete();

        Convert.ToHexString(file.WrittenSpan[BackupFormat.HeaderBytes..]).ShouldMatch("^01000000.{8}FFFFFFFF78");
        var decoder = new BackupDecoder(file.WrittenMemory);
        decoder.TryRead(out _, out _).ShouldBeFalse();
        decoder.Libraries.ShouldHaveSingleItem().ShouldBe("x"u8.ToArray());
    }

    [Fact]
    public void Deleting_many_libraries_brings_no_deleted_user_back()
    {
        var stale = DefinitionSet.Empty.With(DefinitionKind.User, nowMs: 1, ("ann", "on"));
        var deletions = Enumerable.Range(0, DefinitionSet.MaxLibraries).Select(static i => ($"l{i}", ""));

        stale.With(DefinitionKind.User, nowMs: 2, ("ann", ""))
            .With(DefinitionKind.Library, nowMs: 3, deletions).Merge(stale).Users.ShouldBeEmpty();
    }
}
