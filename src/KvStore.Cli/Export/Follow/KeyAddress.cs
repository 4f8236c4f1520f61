using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Export.Follow;

/// <summary>A key with its database. In the target's sorted sets it is <c>database " " name</c>.</summary>
internal readonly record struct KeyAddress(int Database, KvValue Name)
{
    public static KeyAddress Parse(Reply member)
    {
        var space = member.Bytes.Span.IndexOf((byte)' ');
        return new(int.Parse(member.Bytes.Span[..space], CultureInfo.InvariantCulture), member.Bytes[(space + 1)..]);
    }

    public KvValue ToMember() => (byte[])[.. Encoding.ASCII.GetBytes($"{Database} "), .. Name.AsMemory().Span];

    public override string ToString() => $"{ImportReport.Show(Name.AsMemory().Span)} of database {Database}";
}
