using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary>INFO: fields under the names that Redis's monitoring reads, and the store's own beside them.</summary>
internal static class InfoCommand
{
    private static readonly InfoSection[] Sections =
    [
        new("Server", ServerSections.Server),
        new("Clients", ServerSections.Clients),
        new("Memory", ServerSections.Memory),
        new("Persistence", ServerSections.Persistence),
        new("Stats", StatisticsSections.Stats),
        new(ReplicationSection.Title, ReplicationSection.Write),
        new("CPU", InfoSection.OfTheNode),
        new("Modules", ModuleList.WriteInfo),
        new("Search", ServerSections.Search),
        new("Commandstats", StatisticsSections.Commands) { IsDetail = true },
        new("Errorstats", StatisticsSections.Errors),
        new("Latencystats", StatisticsSections.Latencies) { IsDetail = true },
        new("Cluster", ServerSections.Cluster),
        new("Keyspace", ServerSections.Keyspace),
        new(SentinelSection.Title, SentinelSection.Write),
        new("Doctor", InfoSection.OfTheNode) { IsByNameOnly = true },
    ];

    /// <summary>
    /// <c>INFO [section …]</c>; <c>default</c> is what comes without a section, <c>all</c> and <c>everything</c> are
    /// all but <c>doctor</c>.
    /// </summary>
    public static void Info(ref CommandContext context)
    {
        var info = new InfoText();
        foreach (var section in Sections)
        {
            if (!IsWanted(in context, section))
                continue;
            info.Section(section.Title);
            section.Write(in context, info);
            if (section.Title != ReplicationSection.Title)
                context.Server.AppendInfo(section.Title.ToLowerInvariant(), info);
        }
        context.Reply.Verbatim(Encoding.UTF8.GetBytes(info.ToString()));
    }

    private static bool IsWanted(ref readonly CommandContext context, InfoSection section)
    {
        if (section.Title == SentinelSection.Title && context.Session.SentinelOffset == 0)
            return false;
        if (context.Count == 1)
            return !section.IsDetail && !section.IsByNameOnly;
        Span<byte> name = stackalloc byte[section.Title.Length];
        Encoding.ASCII.GetBytes(section.Title, name);
        for (var i = 1; i < context.Count; i++)
        {
            if (context.Is(i, name))
                return true;
            if (section.IsByNameOnly)
                continue;
            if (context.Is(i, "all"u8)
                || context.Is(i, "everything"u8)
                || (context.Is(i, "default"u8) && !section.IsDetail))
                return true;
        }
        return false;
    }
}

/// <summary>Writes the fields of one section.</summary>
internal delegate void InfoSectionMethod(ref readonly CommandContext context, InfoText info);

/// <summary>One section of INFO.</summary>
/// <param name="Title">As it is printed; clients ask for it in any case.</param>
/// <param name="Write">Writes its fields, to which the node adds its own.</param>
internal sealed record InfoSection(string Title, InfoSectionMethod Write)
{
    /// <summary>It comes only to those who ask for it, or for all.</summary>
    public bool IsDetail { get; init; }

    /// <summary>It is left out of <c>all</c>, which exporters poll and parse.</summary>
    public bool IsByNameOnly { get; init; }

    /// <summary>For a section that has no fields but the node's.</summary>
    public static void OfTheNode(ref readonly CommandContext context, InfoText info)
    {
    }
}
