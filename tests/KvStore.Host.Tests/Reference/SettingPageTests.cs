using System.Text.RegularExpressions;
using KvStore.Hocon;
using KvStore.Node;

namespace KvStore.Host.Tests.Reference;

public sealed partial class SettingPageTests
{
    private static readonly HoconObject Defaults = HoconDocument.Parse(NodeSettings.Reference);

    // Settings that have no comment of their own in hocon/kvstore.conf, usually because they share one.
    private static readonly Dictionary<string, string> Uncommented = new(StringComparer.Ordinal)
    {
        ["kv.gateway.tls.certificate-path"] = "The server certificate, a PFX or PEM file. Setting it turns TLS on.",
        ["kv.gateway.tls.key-path"] = "The private key of a PEM certificate.",
        ["kv.gateway.tls.password"] = "The password of the certificate or key file.",
        ["kv.gateway.tls.trusted-certificates-path"] = "A PEM file of the authorities that sign client certificates.",
        ["kv.clients.password-file"] = "A file that contains only the password of the user `default`.",
        ["kv.web.enabled"] = "Whether the node opens its web port.",
        ["kv.limits.key"] = "The maximum size of a key.",
        ["kv.limits.value"] = "The maximum size of a value, up to 512m. Unless it is below 8m, a string can grow in place to 512 MiB.",
        ["kv.limits.request"] = "The maximum size of one request. Unless it is below its default, it is at least `value` plus 2 MiB.",
        ["kv.limits.line"] = "The maximum length of a text or inline command.",
        ["kv.limits.reply"] = "The maximum size of one reply. Unless it is below its default, it is at least four times `value`, up to 1 GiB.",
        ["kv.limits.subscriber-soft-time"] = "How long a subscriber may stay above `subscriber-soft`.",
        ["kv.log.fsync-interval"] = "The time between two syncs of the log with `fsync = interval`.",
        ["kv.cluster.secret-file"] = "A file that contains only the cluster secret.",
        ["akka.remote.dot-netty.tcp.port"] = "The port on which the other nodes reach this one.",
    };

    [Fact]
    public void The_setting_reference_is_current()
    {
        var page = new ReferencePage("settings.md", "Settings", typeof(SettingPageTests));
        page.Paragraph(
            "These are the settings of [hocon/kvstore.conf](../../hocon/kvstore.conf), with its comments. Set them in "
            + "a node's configuration file, in the environment (`KV__LIMITS__VALUE=1m`: two underscores for a dot, "
            + "one for a hyphen) or on the command line (`--set kv.limits.value=1m`). The command line overrides the "
            + "environment, which overrides the file. [Running](../operations/running.md) says which settings can "
            + "change at run time, and [security](../operations/security.md) covers TLS between nodes.");
        foreach (var block in DocumentedSetting.All.GroupBy(static setting => (setting.Block, setting.BlockComment)))
        {
            page.Heading(block.Key.Block);
            if (block.Key.BlockComment.Length > 0)
                page.Paragraph(Markdown(block.Key.BlockComment));
            page.Table("Setting", "Default", "Meaning");
            foreach (var setting in block)
            {
                var meaning = Uncommented.GetValueOrDefault(setting.Path) ?? Markdown(setting.Comment);
                page.Row($"`{setting.Path}`", $"`{setting.Value}`", meaning);
            }
        }
        page.ShouldBeCurrent();
    }

    [Fact]
    public void Every_setting_has_either_a_comment_or_a_description_in_this_class() =>
        DocumentedSetting.All.Where(static setting => setting.Comment.Length == 0)
            .Select(static setting => setting.Path)
            .ShouldBe(Uncommented.Keys, ignoreOrder: true);

    [Fact]
    public void Every_kv_setting_of_the_reference_configuration_is_documented() =>
        DocumentedSetting.PathsOf(Defaults).Where(static path => path.StartsWith("kv.", StringComparison.Ordinal))
            .ShouldBeSubsetOf(DocumentedSetting.All.Select(static setting => setting.Path));

    [Fact]
    public void The_documented_defaults_are_those_of_the_reference_configuration() =>
        DocumentedSetting.All.Select(static setting => setting.Path)
            .Where(static path => Defaults.Find(path) is { } value && Differs(value, path))
            .ShouldBeEmpty();

    // Scalars are compared as text, because HOCON reads one and "one" alike.
    private static bool Differs(HoconNode value, string path) =>
        value is HoconScalar scalar
            ? scalar.Text != DocumentedSetting.Document.GetString(path, "")
            : !value.Equals(DocumentedSetting.Document.Find(path));

    // Comments are plain text: their * and _ are no emphasis, and they name pages by their path from the root.
    private static string Markdown(string comment) =>
        PagePath().Replace(
            comment.Replace("*", "\\*", StringComparison.Ordinal).Replace("_", "\\_", StringComparison.Ordinal),
            "[${page}](../${page}${anchor})");

    [GeneratedRegex(@"docs/(?<page>[a-z0-9/-]+\.md)(?<anchor>#[a-z0-9-]+)?", RegexOptions.None, 1000)]
    private static partial Regex PagePath();
}
