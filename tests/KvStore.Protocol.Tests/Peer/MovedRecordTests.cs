using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Protocol.Tests.Peer;

public sealed class MovedRecordTests
{
    [Fact]
    public void A_run_with_a_wrong_count_is_malformed() =>
        Should.Throw<FormatException>(static () => MovedRecord.Validate(Run(count: 2)));

    [Fact]
    public void A_deadline_of_zero_is_malformed() =>
        Should.Throw<FormatException>(static () => MovedRecord.Validate(Deadline(0)));

    internal static byte[] Run(byte count)
    {
        var to = new ByteWriter();
        MovedRecord.WriteRun(to, new StorageKey(0, "k"u8, KeyType.Hash).ToArray(), [count, 0, 0, 0, 2, 7, 1, 8]);
        return to.Bytes.ToArray();
    }

    internal static byte[] Deadline(long deadlineMs)
    {
        var to = new ByteWriter();
        MovedRecord.WriteDeadline(to, "k"u8, deadlineMs);
        return to.Bytes.ToArray();
    }
}
