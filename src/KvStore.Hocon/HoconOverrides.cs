using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace KvStore.Hocon;

/// <summary>
/// Settings from outside the files: the command line and the environment. They go in front:
/// <c>overrides.WithFallback(file)</c>.
/// </summary>
public static partial class HoconOverrides
{
    /// <summary>
    /// Reads <c>path=value</c> arguments, a later one over an earlier. A value is taken as typed, unless it begins with
    /// <c>"</c>, <c>[</c> or <c>{</c>, or contains <c>${</c>: then it is HOCON without comments, such as
    /// <c>akka.cluster.roles=[a, b]</c>. Errors name the argument by its path (<c>--set kv.gateway.port=…:1:18: …</c>)
    /// and leave out the value, which may be a secret. Substitutions see this argument and the environment. An
    /// argument is also HOCON if a comma or newline in it is followed by <c>kv.path=</c> or <c>akka.path=</c>.
    /// </summary>
    /// <param name="arguments">The arguments.</param>
    /// <param name="options">Where files and environment variables come from.</param>
    /// <param name="defaults">Where these have a scalar, <c>[</c> and <c>{</c> begin text too.</param>
    /// <exception cref="HoconException">An argument is not of that form, or its HOCON is wrong.</exception>
    public static HoconObject FromArguments(
        IEnumerable<string> arguments, HoconOptions? options = null, HoconObject? defaults = null)
    {
        ArgumentNullException.ThrowIfNull(arguments);
        var all = HoconObject.Empty;
        foreach (var argument in arguments)
        {
            var separator = argument.IndexOf('=', StringComparison.Ordinal);
            if (separator <= 0)
                throw new HoconException(
                    $"--set {string.Concat(argument.TakeWhile(IsPathChar))}", 1, 1, "expected path=value");
            var source = $"--set {argument[..separator]}=…";
            if (argument[separator - 1] == '+')
                throw new HoconException(
                    source, 1, separator, "an argument cannot append; write the whole list as path=[…]");
            var hasSeveral = FurtherSetting().IsMatch(argument, separator);
            var text = hasSeveral ? argument : QuoteValue(argument, separator, defaults);
            // On a single line a comment would silently swallow the settings after it.
            var hasComments = hasSeveral && argument.Contains('\n', StringComparison.Ordinal);
            all = HoconDocument.Read(new HoconSource(source, text) { HasComments = hasComments }, options)
                .WithFallback(all);
        }
        return all;
    }

    /// <summary>One setting that was read from another syntax.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="value">A text, a sequence of texts, a boolean or a number. It is never parsed.</param>
    /// <param name="position">The place that errors name.</param>
    public static HoconObject FromValue(string path, object value, SourcePosition position)
    {
        var node = NodeOf(value);
        foreach (var key in Enumerable.Reverse(HoconPath.Parse(path)))
            node = new HoconObject(new(StringComparer.Ordinal) { [key] = new(node, position) }, position);
        return (HoconObject)node;

        HoconNode NodeOf(object item) => item switch
        {
            string text => new HoconScalar(text, HoconScalarKind.Text, position),
            IEnumerable<string> texts => new HoconArray([.. texts.Select(NodeOf)], position),
            bool isOn => HoconScalar.FromUnquoted(isOn ? "true" : "false", position),
            _ => HoconScalar.FromUnquoted(Convert.ToString(item, CultureInfo.InvariantCulture)!, position),
        };
    }

    // The argument as HOCON: with quotes around a value that is to be taken as typed.
    private static string QuoteValue(string argument, int separator, HoconObject? defaults)
    {
        var (path, value) = (argument[..separator].Trim(), argument[(separator + 1)..].Trim());
        var example = path.Split('.').Aggregate<string, HoconNode?>(
            defaults, static (node, key) => (node as HoconObject)?.FindKey(key));
        // In "kv { port = 1 }" the first equals sign is inside of the value.
        var isHocon = path.Contains('{', StringComparison.Ordinal)
            || value is "" or ['"', ..]
            || value.Contains("${", StringComparison.Ordinal)
            || IsListOrObject(value, example);
        if (isHocon || HoconScalar.FromUnquoted(value, default).Kind != HoconScalarKind.Text)
            return argument;
        var text = new StringBuilder().Append(argument, 0, separator + 1);
        HoconRenderer.AppendQuoted(text, value);
        return text.ToString();
    }

    [GeneratedRegex(@"[,\n][ \t]*(?:kv|akka)\.[\w.-]+[ \t]*=", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex FurtherSetting();

    private static bool IsListOrObject(string value, HoconNode? example) =>
        value is ['[' or '{', ..] && example is not HoconScalar;

    private static bool IsPathChar(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_';
}
