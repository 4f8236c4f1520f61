using System.Globalization;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>The state of the target's data.</summary>
internal enum FollowPhase
{
    /// <summary>It has a part of a snapshot.</summary>
    Copying,

    /// <summary>It is exactly the source's data at the offset. Only this phase can be resumed.</summary>
    Following,

    /// <summary>It may also have some writes after the offset.</summary>
    Applying,

    /// <summary>It takes no more writes from the source, and its deadlines are being released.</summary>
    Finishing,
}

/// <summary>The position in the source's stream, as stored: <c>phase id offset database [ inexact ]</c>.</summary>
/// <param name="Phase">The state of the data.</param>
/// <param name="ReplicationId">The source's name for its history.</param>
/// <param name="Offset">The bytes of the stream that are applied.</param>
/// <param name="Database">The database that the stream has selected; a resumed stream does not repeat it.</param>
internal sealed record Checkpoint(FollowPhase Phase, string ReplicationId, long Offset, int Database)
{
    /// <summary>Its key in database 0.</summary>
    public const string Key = "kv-import:checkpoint";

    /// <summary>The types of the keys that may differ from the source's, whatever the phase.</summary>
    public InexactTypes Inexact { get; init; }

    public static Checkpoint Parse(string text) =>
        text.Split(' ') is [var name, var id, var bytes, var number, .. { Length: <= 1 } rest]
        && Enum.TryParse<FollowPhase>(name, out var phase)
        && long.TryParse(bytes, CultureInfo.InvariantCulture, out var offset)
        && int.TryParse(number, CultureInfo.InvariantCulture, out var database)
        && Enum.TryParse<InexactTypes>(rest.FirstOrDefault("0"), out var inexact)
            ? new(phase, id, offset, database) { Inexact = inexact }
            : throw new FailedException($"the target's key {Key} was not written by kv import --follow");

    public override string ToString() =>
        $"{Phase} {ReplicationId} {Offset} {Database}{(Inexact == InexactTypes.None ? "" : $" {Inexact:D}")}";
}
