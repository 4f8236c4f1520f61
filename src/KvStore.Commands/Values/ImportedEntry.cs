using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Values;

/// <summary>The limits of <c>KVDATA IMPORT</c>, which a restore checks before it sends anything.</summary>
public static class ImportedEntry
{
    /// <summary>An upper bound of the bytes of a request besides its name and value.</summary>
    private const int FramingBytes = 192;

    internal const string MalformedPart = "ERR the part of a chunked string is malformed";

    /// <summary>The error for an entry that exceeds a limit; null if it fits.</summary>
    public static string? RefusalOf(ReadOnlySpan<byte> name, int valueLength, RequestLimits limits)
    {
        ArgumentNullException.ThrowIfNull(limits);
        var parsed = StorageKey.Parse(ExpiringField.Split(name, out _));
        if (parsed.IsFieldDeadline)
            return "ERR the deadline of a field is malformed";
        if (parsed.IsExpiry)
            return "ERR an expiry entry cannot be imported";
        if (parsed.Collection == KeyType.Chunks && !Chunks.IsValid(parsed.Member, valueLength: 0))
            return MalformedPart;
        var withMember = (long)parsed.Member.Length + valueLength;
        var request = (long)name.Length + valueLength + FramingBytes;
        var error = parsed.Key.Length > limits.MaxKeyBytes ? RequestError.KeyTooLong(parsed.Key.Length, limits)
            : RequestError.OfArgument(command: null, 0, 0, Math.Max(name.Length, valueLength), limits)
            ?? (withMember > limits.MaxValueBytes ? RequestError.FieldTooLong(withMember, limits)
                : request > limits.MaxRequestBytes ? RequestError.RequestTooLong(request, limits)
                : null);
        return error?.Message;
    }
}
