using KvStore.Core.Log;
using KvStore.Engine.Seam;
using KvStore.Hosting.Backups;
using KvStore.Hosting.Configuration;
using KvStore.Node;

namespace KvStore.Hosting.Startup;

/// <summary>A node's configuration, and all that differs between the server, an application and a test.</summary>
/// <param name="Config">Complete, with the defaults.</param>
internal sealed record NodePlan(Config Config)
{
    /// <summary>Takes the log; null for the standard output.</summary>
    public Action<LogLine>? Log { get; init; }

    /// <summary>Whether the standard output gets JSON.</summary>
    public bool LogsJson { get; init; }

    /// <summary>Warnings about the configuration, for the log.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Changes the settings that were read.</summary>
    public Func<NodeSettings, NodeSettings> Adjust { get; init; } = static settings => settings;

    /// <summary>Protects a peer port that has no secret; null to leave it as configured.</summary>
    public PeerAdmission? Admission { get; init; }

    /// <summary>Whether a client's SHUTDOWN stops the node.</summary>
    public bool AllowsShutdown { get; init; }

    /// <summary>Told if the web port cannot be opened. Without it, the start then fails.</summary>
    public Action<Exception>? OnWebFailure { get; init; }

    /// <summary>Imports a file, an AOF if true, and returns a report. Only the server has that code.</summary>
    public Func<Func<Stream>, string, bool, Task<string>>? Import { get; init; }

    /// <summary>Writes an RDB file. Only the server has that code.</summary>
    public RdbEncoder? Export { get; init; }

    /// <summary>Replaces the measurement of a folder's free bytes before an RDB file is made.</summary>
    public Func<string, long>? FreeBytes { get; init; }

    /// <summary>True for the private node of a <see cref="FirstImport"/>.</summary>
    public bool IsStaging { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The web server's clock; null for <see cref="Time"/>.</summary>
    public TimeProvider? WebTime { get; init; }

    /// <summary>Null for a random one.</summary>
    public NodeIdentity? Identity { get; init; }

    /// <summary>Where an embedded node's earlier runs may have left data.</summary>
    public IReadOnlyList<string> DataFolders { get; init; } = [];

    /// <summary>Used instead of the configured folder.</summary>
    public IDisk? Disk { get; init; }
}
