using System.Globalization;
using System.Text;

namespace KvStore.AkkaPersistence;

/// <summary>The names of the keys. Those of one persistence id share a hash tag, so they need no pin.</summary>
internal sealed class KeyLayout(string prefix)
{
    /// <summary>The number of the stored format, which covers the keys, their members and the records.</summary>
    public const string FormatNumber = "2";

    /// <summary>The escaped form of the empty name, since an empty hash tag is ignored.</summary>
    private const string Empty = "%";

    public string Prefix => prefix;

    /// <summary>A string: <see cref="FormatNumber"/>.</summary>
    public string Format { get; } = prefix + "format";

    /// <summary>A sorted set of the escaped persistence ids, scored 1, 2, 3 in order of arrival.</summary>
    public string Ids { get; } = prefix + "ids";

    /// <summary>A hash from each escaped tag to its last offset.</summary>
    public string TagOffsets { get; } = prefix + "tag-offsets";

    /// <summary>A sorted set of <c>NUMBER:ESCAPED-ID</c>, scored by offset. Scripts also build this name.</summary>
    public string Tag(string tag) => $"{prefix}tag:{Escape(tag)}";

    /// <summary>
    /// A hash with a record for each sequence number above its field <c>deleted</c>. Format 1 also has the field
    /// <c>highest</c>, which is ignored. Scripts also build this name.
    /// </summary>
    public string Events(string id) => $"{prefix}{{{Escape(id)}}}:events";

    /// <summary>A hash with each snapshot as <c>NUMBER</c>, and its timestamp as <c>NUMBER:time</c>.</summary>
    public string Snapshots(string id) => $"{prefix}{{{Escape(id)}}}:snapshots";

    /// <summary>A sorted set of the snapshots' sequence numbers.</summary>
    public string SnapshotNumbers(string id) => $"{prefix}{{{Escape(id)}}}:snapshot-numbers";

    /// <summary>Writes separators as <c>%XXXX</c>, and surrogates too, since UTF-8 cannot encode a lone one.</summary>
    public static string Escape(string name)
    {
        var escaped = new StringBuilder(name.Length);
        foreach (var unit in name)
        {
            if (unit is <= ' ' or '%' or '{' or '}' || char.IsSurrogate(unit))
                escaped.Append(CultureInfo.InvariantCulture, $"%{(int)unit:X4}");
            else
                escaped.Append(unit);
        }
        return name.Length == 0 ? Empty : escaped.ToString();
    }

    public static string Unescape(string escaped)
    {
        if (escaped == Empty)
            return "";
        var parts = escaped.Split('%');
        return parts[0] + string.Concat(
            parts.Skip(1).Select(static part => $"{(char)Convert.ToUInt16(part[..4], 16)}{part[4..]}"));
    }
}
